/** The checks of `doctor` for this machine: the configuration, the data folder, the signing key and where alerts go. */
import type { Fault } from '../../config/faults.ts'
import type { lookAtKey } from '../../config/key.ts'
import { shellLine } from '../../core/shell.ts'
import type { KeyFit } from '../../engine/store/key-fit.ts'
import { type OncallLook, oncallChecks } from './oncall-checks.ts'
import { type Found, reason, result, type Say } from './say.ts'

/** Facts about this machine. */
export interface InstallationLook {
  /** Path of the configuration file. */
  file: string | undefined
  clusters: number
  /** The clusters that have no channel on a connected platform. */
  clustersWithoutChannel: readonly string[]
  /** `why`: the reason if the directory is not writable. */
  data: { dir: string; why?: string | undefined }
  key: ReturnType<typeof lookAtKey>
  /** Absent in the lab, which alerts nobody. */
  oncall?: OncallLook | undefined
}

/** One row for each error of the configuration. These texts are in English only, like those at start-up. */
export function faultChecks(faults: readonly Fault[], say: Say): Found[] {
  return faults.map(({ line, path, says, hint }) => {
    const linePrefix = line > 0 ? `${line}: ` : ''
    return result('fail', say('config'), `${linePrefix}${path} ${says}`, `# ${hint}`)
  })
}

interface RedisLocation {
  isRedisLocal: boolean
}

export function installationChecks(installation: InstallationLook, location: RedisLocation, say: Say): Found[] {
  const { file = say('noFile'), clusters, data, key, oncall } = installation
  const checks = [
    result('pass', say('config'), say('configPass', { file, clusters })),
    dataFolderCheck(data, say),
    keyCheck(key, location, say),
  ]

  if (oncall) {
    checks.push(alertChannelCheck(installation.clustersWithoutChannel, say))
    checks.push(...oncallChecks(oncall, say))
  }
  return checks
}

function dataFolderCheck({ dir, why }: InstallationLook['data'], say: Say): Found {
  if (why === undefined) return result('pass', say('dataFolder'), say('dataPass', { dir }))

  const createFolder = shellLine`sudo install -d -m 700 -o "$USER" ${dir}`
  return result('fail', say('dataFolder'), say('dataFail', { dir, why }), createFolder)
}

function keyCheck(key: InstallationLook['key'], { isRedisLocal }: RedisLocation, say: Say): Found {
  const what = say('key')
  if (key.kind === 'given') return result('pass', what, say('keyGiven'))

  const { file } = key
  const hasKeyFile = key.kind === 'file'
  if (hasKeyFile && isOpenToOthers(key.mode)) {
    return result('fail', what, say('keyOpen', { file, mode: key.mode }), shellLine`chmod 600 ${file}`)
  }

  const found = say(hasKeyFile ? 'keyFile' : 'keyNone', { file })
  if (isRedisLocal) return result(hasKeyFile ? 'pass' : 'warn', what, found)

  // Other machines may use the same Redis, and all of them need the same key.
  const printKey = hasKeyFile ? shellLine`cat ${file}` : 'openssl rand -hex 32'
  return result('warn', what, `${found}. ${say('keyShared')}`, `export QUORUM_KEY=$(${printKey})`)
}

const isOpenToOthers = (octalMode: string): boolean => (Number.parseInt(octalMode, 8) & 0o077) !== 0

function alertChannelCheck(clustersWithoutChannel: readonly string[], say: Say): Found {
  if (clustersWithoutChannel.length === 0) return result('pass', say('alertChannel'), say('alertChannelPass'))
  const found = say('alertChannelNone', { clusters: clustersWithoutChannel.join(', ') })
  return result('warn', say('alertChannel'), found, say('alertChannelFix'))
}

/** Whether the key opens what Redis holds. `unknown`: Redis or the configuration cannot be read, which other checks report. */
export function keyFitChecks(fit: KeyFit | 'unknown' | Error, say: Say): Found[] {
  if (fit instanceof Error) return [result('unknown', say('storedData'), say('unknown', { why: reason(fit) }))]
  if (fit === 'unknown') return []
  if (fit === 'other-key') return [result('fail', say('storedData'), say('keyOther'), say('keyRestore'))]
  return [result('pass', say('storedData'), say(fit === 'fits' ? 'keyFits' : 'noData'))]
}
