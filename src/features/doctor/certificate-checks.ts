/**
 * The part of `doctor`, Quorum's self-test, that reports problems with the certificate and key files in the
 * configuration. The caller inspects the files, and this turns each problem into a row of the report, with advice on
 * fixing it. Files without a problem get no row.
 */
import { shellLine } from '../../core/shell.ts'
import { type CheckResult, type DoctorTexts, result } from './say.ts'

export type PemProblem =
  /** The file is missing, or can't be read for a reason other than its permissions. */
  | { kind: 'unreadable'; code: string }
  /** `untested` means that `doctor` is running as a different user than Quorum, so it can't test the permissions. */
  | { kind: 'denied' | 'untested' }
  /** `other-key` means that the key doesn't match the certificate. */
  | { kind: 'no-certificate' | 'no-key' | 'other-key' }

export type CertificateProblem = PemProblem & {
  setting: string
  path: string
  /** The operating system user that Quorum runs as. */
  user: string
}

export function checkCertificateFile(problem: CertificateProblem, translate: DoctorTexts): CheckResult {
  const { setting, path, user } = problem
  const replaceAdvice = translate('certificateReplace', { setting })

  switch (problem.kind) {
    case 'unreadable':
      return result('fail', setting, translate('certificateUnreadable', { path, why: problem.code }), replaceAdvice)
    case 'denied':
      return result(
        'fail',
        setting,
        translate('certificateDenied', { path, user }),
        translate('certificateAllow', { user }),
        // `shellLine` quotes the path for the shell. `namei -l` lists the permissions of every folder on the way to it.
        shellLine`namei -l ${path}`,
      )
    case 'untested':
      return result(
        'unknown',
        setting,
        translate('certificateUntested', { path, user }),
        translate('certificateRunAs', { user }),
      )
    case 'no-certificate':
      return result('fail', setting, translate('certificateInvalid', { path }), replaceAdvice)
    case 'no-key':
      return result('fail', setting, translate('certificateNoKey', { path }), replaceAdvice)
    case 'other-key':
      return result('fail', setting, translate('certificateOtherKey', { path }), replaceAdvice)
  }
}
