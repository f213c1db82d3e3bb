/** The checks of `doctor` for the certificate and key files that the settings name. Only a problem gets a row. */
import { shellLine } from '../../core/shell.ts'
import { type CheckResult, type DoctorTexts, result } from './say.ts'

export type PemProblem =
  /** The file is missing, or cannot be read for another reason than its permissions. */
  | { kind: 'unreadable'; code: string }
  /** `untested`: `doctor` runs as another user than Quorum, and cannot tell what that user may read. */
  | { kind: 'denied' | 'untested' }
  /** `other-key`: the key does not belong to the certificate. */
  | { kind: 'no-certificate' | 'no-key' | 'other-key' }

export type CertificateProblem = PemProblem & {
  setting: string
  path: string
  /** The user of the operating system as whom Quorum runs. */
  user: string
}

export function checkCertificateFile(problem: CertificateProblem, translate: DoctorTexts): CheckResult {
  const { setting, path, user } = problem
  const replace = translate('certificateReplace', { setting })

  switch (problem.kind) {
    case 'unreadable':
      return result('fail', setting, translate('certificateUnreadable', { path, why: problem.code }), replace)
    case 'denied':
      return result(
        'fail',
        setting,
        translate('certificateDenied', { path, user }),
        translate('certificateAllow', { user }),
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
      return result('fail', setting, translate('certificateInvalid', { path }), replace)
    case 'no-key':
      return result('fail', setting, translate('certificateNoKey', { path }), replace)
    case 'other-key':
      return result('fail', setting, translate('certificateOtherKey', { path }), replace)
  }
}
