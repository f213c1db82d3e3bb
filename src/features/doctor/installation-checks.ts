/**
 * The checks of `doctor`, Quorum's self-test, for this machine: the configuration, the data folder, the signing key,
 * the certificate files and where alerts go.
 *
 * The key signs Quorum's records in Redis. It comes from `QUORUM_KEY` or from a file, and all processes that share a
 * Redis need the same one. So a key file is a warning when Redis is on another machine.
 */
import type { Fault } from '../../config/faults.ts'
import type { locateKey } from '../../config/key.ts'
import { shellLine } from '../../core/shell.ts'
import type { KeyFit } from '../../engine/store/key-fit.ts'
import { type CertificateProblem, checkCertificateFile } from './certificate-checks.ts'
import { type OncallFacts, oncallChecks } from './oncall-checks.ts'
import { type CheckResult, type DoctorTexts, result, summarizeError } from './say.ts'

/** Facts about this machine. */
export interface InstallationFacts {
  /** Path of the configuration file. */
  file: string | undefined
  clusters: number
  /** The clusters that have no channel on a connected platform. */
  clustersWithoutChannel: readonly string[]
  /** `why`: the reason if the directory is not writable. */
  data: { dir: string; why?: string | undefined }
  key: ReturnType<typeof locateKey>
  certificateProblems: readonly CertificateProblem[]
  /** Absent in the lab, which alerts nobody. */
  oncall?: OncallFacts | undefined
}

/** One row for each error of the configuration. These texts are in English only, like those at start-up. */
export function faultChecks(faults: readonly Fault[], translate: DoctorTexts): CheckResult[] {
  return faults.map(({ line, path, says, hint }) => {
    const linePrefix = line > 0 ? `${line}: ` : ''
    return result('fail', translate('config'), `${linePrefix}${path} ${says}`, `# ${hint}`)
  })
}

interface RedisLocation {
  isRedisLocal: boolean
}

export function installationChecks(
  installation: InstallationFacts,
  location: RedisLocation,
  translate: DoctorTexts,
): CheckResult[] {
  const { file = translate('noFile'), clusters, data, key, oncall } = installation
  const checks = [
    result('pass', translate('config'), translate('configPass', { file, clusters })),
    checkDataFolder(data, translate),
    checkKey(key, location, translate),
    ...installation.certificateProblems.map((problem) => checkCertificateFile(problem, translate)),
  ]

  if (oncall) {
    checks.push(checkAlertChannels(installation.clustersWithoutChannel, translate))
    checks.push(...oncallChecks(oncall, translate))
  }
  return checks
}

function checkDataFolder({ dir, why }: InstallationFacts['data'], translate: DoctorTexts): CheckResult {
  if (why === undefined) return result('pass', translate('dataFolder'), translate('dataPass', { dir }))

  const createFolder = shellLine`sudo install -d -m 700 -o "$USER" ${dir}`
  return result('fail', translate('dataFolder'), translate('dataFail', { dir, why }), createFolder)
}

function checkKey(key: InstallationFacts['key'], { isRedisLocal }: RedisLocation, translate: DoctorTexts): CheckResult {
  const what = translate('key')
  if (key.kind === 'given') return result('pass', what, translate('keyGiven'))

  const { file } = key
  const hasKeyFile = key.kind === 'file'
  if (hasKeyFile && isOpenToOthers(key.mode)) {
    return result('fail', what, translate('keyOpen', { file, mode: key.mode }), shellLine`chmod 600 ${file}`)
  }

  const message = translate(hasKeyFile ? 'keyFile' : 'keyNone', { file })
  if (isRedisLocal) return result(hasKeyFile ? 'pass' : 'warn', what, message)

  // Other machines may use the same Redis, and all of them need the same key.
  const printKey = hasKeyFile ? shellLine`cat ${file}` : 'openssl rand -hex 32'
  return result('warn', what, `${message}. ${translate('keyShared')}`, `export QUORUM_KEY=$(${printKey})`)
}

const isOpenToOthers = (octalMode: string): boolean => (Number.parseInt(octalMode, 8) & 0o077) !== 0

function checkAlertChannels(clustersWithoutChannel: readonly string[], translate: DoctorTexts): CheckResult {
  if (clustersWithoutChannel.length === 0)
    return result('pass', translate('alertChannel'), translate('alertChannelPass'))
  const message = translate('alertChannelNone', { clusters: clustersWithoutChannel.join(', ') })
  return result('warn', translate('alertChannel'), message, translate('alertChannelFix'))
}

/** Whether the key opens what Redis holds. `unknown`: Redis or the configuration cannot be read, which other checks report. */
export function keyFitChecks(fit: KeyFit | 'unknown' | Error, translate: DoctorTexts): CheckResult[] {
  if (fit instanceof Error)
    return [result('unknown', translate('storedData'), translate('unknown', { why: summarizeError(fit) }))]
  if (fit === 'unknown') return []
  if (fit === 'other-key')
    return [result('fail', translate('storedData'), translate('keyOther'), translate('keyRestore'))]
  return [result('pass', translate('storedData'), translate(fit === 'fits' ? 'keyFits' : 'noData'))]
}
