import type { Fault } from '../../config/faults.ts'
import type { lookAtKey } from '../../config/key.ts'
import { shellLine } from '../../core/shell.ts'
import type { KeyFit } from '../../engine/store/key-fit.ts'
import { type OncallLook, oncallChecks } from './oncall-checks.ts'
import { type Found, result, type Say } from './say.ts'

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
export const faultChecks = (faults: readonly Fault[], say: Say): Found[] =>
  faults.map(({ line, path, says, hint }) =>
    result('fail', say('config'), `${line > 0 ? `${line}: ` : ''}${path} ${says}`, `# ${hint}`),
  )

export function installationChecks(look: InstallationLook, isRedisElsewhere: boolean, say: Say): Found[] {
  const { dir, why } = look.data
  const file = look.file ?? say('noFile')
  const mkdir = shellLine`sudo install -d -m 700 -o "$USER" ${dir}`
  return [
    result('pass', say('config'), say('configPass', { file, clusters: look.clusters })),
    why === undefined
      ? result('pass', say('dataFolder'), say('dataPass', { dir }))
      : result('fail', say('dataFolder'), say('dataFail', { dir, why }), mkdir),
    keyCheck(look.key, isRedisElsewhere, say),
    ...(look.oncall ? [alertChannelCheck(look.clustersWithoutChannel, say), ...oncallChecks(look.oncall, say)] : []),
  ]
}

function keyCheck(key: ReturnType<typeof lookAtKey>, isRedisElsewhere: boolean, say: Say): Found {
  const what = say('key')
  if (key.kind === 'given') return result('pass', what, say('keyGiven'))
  const { kind, file } = key
  if (kind === 'file' && (Number.parseInt(key.mode, 8) & 0o077) !== 0) {
    return result('fail', what, say('keyOpen', { file, mode: key.mode }), shellLine`chmod 600 ${file}`)
  }
  const found = say(kind === 'file' ? 'keyFile' : 'keyNone', { file })
  if (!isRedisElsewhere) return result(kind === 'file' ? 'pass' : 'warn', what, found)
  const share = `export QUORUM_KEY=$(${kind === 'file' ? shellLine`cat ${file}` : 'openssl rand -hex 32'})`
  return result('warn', what, `${found}. ${say('keyShared')}`, share)
}

function alertChannelCheck(clustersWithoutChannel: readonly string[], say: Say): Found {
  if (clustersWithoutChannel.length === 0) return result('pass', say('alertChannel'), say('alertChannelPass'))
  const found = say('alertChannelNone', { clusters: clustersWithoutChannel.join(', ') })
  return result('warn', say('alertChannel'), found, say('alertChannelFix'))
}

/** Whether the key opens what Redis holds. `unknown`: Redis or the configuration cannot be read, which other checks report. */
export function keyFitChecks(fit: KeyFit | 'unknown', say: Say): Found[] {
  if (fit === 'unknown') return []
  if (fit === 'other-key') return [result('fail', say('storedData'), say('keyOther'), say('keyRestore'))]
  return [result('pass', say('storedData'), say(fit === 'fits' ? 'keyFits' : 'noData'))]
}
