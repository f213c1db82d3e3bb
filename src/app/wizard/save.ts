/** Writes the files of `quorum setup`: all of them, or none. */
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  realpathSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { loadConfig } from '../../config.ts'
import type { ConfigDraft, DraftFile } from './draft.ts'
import type { Installation } from './installation.ts'

/** A link is followed, so that it still leads to the file afterwards. */
const resolveLink = (path: string): string => (existsSync(path) ? realpathSync(path) : path)
const temporaryPathFor = (path: string): string => `${resolveLink(path)}.${process.pid}.new`

/** The files get their names only when all are on disk and the configuration loads, so a full disk changes none of them. */
export function saveDraft(draft: ConfigDraft, { configPath, env }: Installation): void {
  const configMode = statSync(configPath, { throwIfNoEntry: false })?.mode ?? 0o644
  const files: DraftFile[] = [
    ...draft.otherFiles,
    ...draft.envFiles,
    { path: configPath, text: draft.configText, mode: configMode },
  ]
  const newFolders = files.map(({ path }) => dirname(path)).filter((folder) => !existsSync(folder))

  try {
    for (const folder of newFolders) {
      mkdirSync(folder)
      // The user of a container must be able to read the certificate, whatever the umask is.
      chmodSync(folder, 0o755)
    }

    for (const file of files) writeTemporary(file)
    loadConfig({ role: 'tool', env: { ...env, ...draft.variables }, path: temporaryPathFor(configPath) })
  } catch (error) {
    for (const temporary of files.map(({ path }) => temporaryPathFor(path)).filter(existsSync)) rmSync(temporary)
    for (const folder of newFolders.filter(existsSync)) rmdirSync(folder)
    throw error
  }

  for (const { path } of files) renameSync(temporaryPathFor(path), resolveLink(path))
}

function writeTemporary({ path, text, mode }: DraftFile): void {
  const temporary = temporaryPathFor(path)
  writeFileSync(temporary, text, { flag: 'wx', mode: 0o600, flush: true })
  chmodSync(temporary, mode)

  // After `sudo quorum setup`, the user of the service must still be able to read its files.
  const replaced = statSync(path, { throwIfNoEntry: false })
  if (replaced && process.getuid?.() === 0) chownSync(temporary, replaced.uid, replaced.gid)
}
