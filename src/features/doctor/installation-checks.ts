/**
 * Checks the local installation for `doctor`, Quorum's self-test: the configuration, the data folder, the signing key,
 * the certificate files and where alerts are sent. The caller collects the facts, and this file turns them into results
 * with suggested fixes.
 *
 * The key signs Quorum's records in Redis, and comes from `QUORUM_KEY` or from a file. All processes that share a Redis
 * server need the same key, so we warn about a local key file if Redis is on another machine.
 */
import type { Fault } from '../../config/faults.ts'
import type { locateKey } from '../../config/key.ts'
import { shellLine } from '../../core/shell.ts'
import type { KeyFit } from '../../engine/store/key-fit.ts'
import { type CertificateProblem, checkCertificateFile } from './certificate-checks.ts'
import { type OncallFacts, oncallChecks } from './oncall-checks.ts'
import { type CheckResult, type DoctorTexts, result, summarizeError } from './say.ts'

export interface InstallationFacts {
  /** The path of the configuration file, or `undefined` if the settings come from the environment. */
  file: string | undefined
  /** The number of configured clusters. */
  clusters: number
  /** The clusters that have no alert channel on a connected chat platform. */
  clustersWithoutChannel: readonly string[]
  /** The data folder. `why` is the reason why it isn't writable, or `undefined` if it is. */
  data: { dir: string; why?: string | undefined }
  /** Where the signing key is: `given` in `QUORUM_KEY`, in a `file`, or `none` if it hasn't been created yet. */
  key: ReturnType<typeof locateKey>
  certificateProblems: readonly CertificateProblem[]
  /** The alerting settings. Undefined in the lab (the demo with a simulated cluster), which doesn't alert anyone. */
  oncall?: OncallFacts | undefined
}

/** Returns a failed result for each configuration error. As at startup, the error messages are only in English. */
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
  const checkName = translate('key')
  if (key.kind === 'given') return result('pass', checkName, translate('keyGiven'))

  const { file } = key
  const hasKeyFile = key.kind === 'file'
  if (hasKeyFile && isOpenToOthers(key.mode)) {
    return result('fail', checkName, translate('keyOpen', { file, mode: key.mode }), shellLine`chmod 600 ${file}`)
  }

  const message = translate(hasKeyFile ? 'keyFile' : 'keyNone', { file })
  if (isRedisLocal) return result(hasKeyFile ? 'pass' : 'warn', checkName, message)

  // Other machines may share this Redis server, so suggest setting the same key on all of them.
  const printKey = hasKeyFile ? shellLine`cat ${file}` : 'openssl rand -hex 32'
  return result('warn', checkName, `${message}. ${translate('keyShared')}`, `export QUORUM_KEY=$(${printKey})`)
}

/** Returns whether a file mode such as `644` gives any permission to the group or to other users. */
const isOpenToOthers = (octalMode: string): boolean => (Number.parseInt(octalMode, 8) & 0o077) !== 0

function checkAlertChannels(clustersWithoutChannel: readonly string[], translate: DoctorTexts): CheckResult {
  if (clustersWithoutChannel.length === 0)
    return result('pass', translate('alertChannel'), translate('alertChannelPass'))
  const message = translate('alertChannelNone', { clusters: clustersWithoutChannel.join(', ') })
  return result('warn', translate('alertChannel'), message, translate('alertChannelFix'))
}

/**
 * Reports whether the signing key matches the data stored in Redis. Returns no result for `unknown`, which means that
 * Redis or the configuration couldn't be read, because other checks report that.
 */
export function keyFitChecks(fit: KeyFit | 'unknown' | Error, translate: DoctorTexts): CheckResult[] {
  if (fit instanceof Error)
    return [result('unknown', translate('storedData'), translate('unknown', { why: summarizeError(fit) }))]
  if (fit === 'unknown') return []
  if (fit === 'other-key')
    return [result('fail', translate('storedData'), translate('keyOther'), translate('keyRestore'))]
  return [result('pass', translate('storedData'), translate(fit === 'fits' ? 'keyFits' : 'noData'))]
}
