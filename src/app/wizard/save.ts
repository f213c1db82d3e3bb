/**
 * Writes the files that `quorum setup` has prepared, such as `quorum.yaml` and the environment files. Either all of
 * them are replaced or none.
 */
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

/** Resolves symlinks, so that we replace the file that a link points to and the link keeps working. */
const resolveLink = (path: string): string => (existsSync(path) ? realpathSync(path) : path)
const temporaryPathFor = (path: string): string => `${resolveLink(path)}.${process.pid}.new`

/**
 * Writes every file under a temporary name, checks that the new configuration loads, and only then renames them into
 * place. A full disk or an invalid configuration therefore leaves the existing files unchanged.
 */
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
      // Override the umask, because a container's user must be able to read the certificate in this folder.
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

  // Preserve the owner, so that the service's user can still read its files after `sudo quorum setup`.
  const replaced = statSync(path, { throwIfNoEntry: false })
  if (replaced && process.getuid?.() === 0) chownSync(temporary, replaced.uid, replaced.gid)
}
