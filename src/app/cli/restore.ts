/**
 * The `quorum restore` command, which replaces Quorum's data with a file written by `quorum backup`.
 *
 * It refuses to run while a bot or worker is running, or if the file's signature doesn't match the signing key. The
 * data and key that it replaces are first saved in the data folder, so an interrupted or mistaken restore can be
 * undone.
 */
import { existsSync, statSync } from 'node:fs'
import { mkdir, rename, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { Command } from 'commander'
import { loadKey, locateKey } from '../../config.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { quoteForShell, shellLine } from '../../core/shell.ts'
import { restoreBackup, type StoreLocation, takeBackup } from '../../engine/store/backup.ts'
import { NewerBackup, readBackupFile, type SignedBackup, writeBackupFile } from '../../engine/store/backup-file.ts'
import { isInUse } from '../../engine/store/presence.ts'
import { openAudit } from '../audit.ts'
import { CliError } from '../cli-error.ts'
import { getOwnUid, nameUser } from '../system-users.ts'
import { datedFileName, withStore } from '../with-store.ts'
import { languageOption } from './terminal-language.ts'

const texts = defineTexts({
  en: {
    unreadable: '{path} cannot be read ({code}). Give the path of a file that quorum backup wrote.',
    denied:
      'The user {user} has to read {path}, but may not: it belongs to the user {owner} (EACCES). Nothing was changed. As root, make a copy for {user}, and restore the copy:',
    deniedFolder:
      'The user {user} has to read {path}, but may not enter the folder {folder}, which belongs to the user {owner} (EACCES). Nothing was changed. As root, make a copy for {user}, and restore the copy:',
    damaged: '{path} is damaged, or is not a backup of Quorum. Nothing was changed. Use another backup.',
    newer: 'A newer Quorum wrote {path}. Nothing was changed. Install that version to restore it.',
    otherPrefix: 'The backup has another prefix. Nothing was changed. Set redis.prefix to "{prefix}" in quorum.yaml.',
    otherKey:
      'The backup was made with a key that is not in use here, or was changed since. Nothing was restored. Set QUORUM_KEY to its key, or copy the file "key" to {dataDir}.',
    running: 'Quorum is running. Nothing was changed. Stop the bot and all workers, then restore again.',
    hasData:
      'This installation has data already. Nothing was changed. To save a copy of it and replace it: quorum restore {path} --replace',
    saved: 'The data that was here is saved in {path}.',
    keySaved: 'The key that was here is saved in {path}.',
    done: 'Restored the backup of {createdAt}. Start Quorum, then check `job list` and `drill schedule` in the chat: they are as they were then.',
  },
  es: {
    unreadable: 'No se puede leer {path} ({code}). Indica la ruta de un archivo escrito por quorum backup.',
    denied:
      'El usuario {user} necesita leer {path}, pero no puede: pertenece al usuario {owner} (EACCES). No se cambió nada. Como root, haz una copia para {user} y restaura esa copia:',
    deniedFolder:
      'El usuario {user} necesita leer {path}, pero no puede entrar en la carpeta {folder}, que pertenece al usuario {owner} (EACCES). No se cambió nada. Como root, haz una copia para {user} y restaura esa copia:',
    damaged: '{path} está dañado o no es un respaldo de Quorum. No se cambió nada. Usa otro respaldo.',
    newer: 'Un Quorum más nuevo escribió {path}. No se cambió nada. Instala esa versión para restaurarlo.',
    otherPrefix: 'El respaldo tiene otro prefijo. No se cambió nada. Pon "{prefix}" en redis.prefix de quorum.yaml.',
    otherKey:
      'El respaldo se hizo con una clave que no se usa aquí, o se modificó después. No se restauró nada. Pon su clave en QUORUM_KEY o copia el archivo "key" a {dataDir}.',
    running: 'Quorum está en ejecución. No se cambió nada. Detén el bot y todos los workers, y vuelve a restaurar.',
    hasData:
      'Esta instalación ya tiene datos. No se cambió nada. Para guardar una copia y reemplazarlos: quorum restore {path} --replace',
    saved: 'Los datos que había aquí quedaron guardados en {path}.',
    keySaved: 'La clave que había aquí quedó guardada en {path}.',
    done: 'Se restauró el respaldo del {createdAt}. Inicia Quorum y revisa `job list` y `drill schedule` en el chat: están como estaban entonces.',
  },
})
type Texts = typeof texts.en

interface Options {
  replace: boolean
  language: Language
}

export function configure(command: Command): void {
  command
    .option('--replace', 'replace the data that is there, after saving a copy of it in the data folder', false)
    .addOption(languageOption())
    .action((path: string, options: Options) => withStore(options.language, (store) => restore(store, path, options)))
}

/** Restores the backup at `path`. All checks run before the first change, so a rejected restore changes nothing. */
async function restore(store: StoreLocation, path: string, { replace, language }: Options): Promise<void> {
  const strings = texts[language]
  const { redis, prefix, dataDir } = store

  const backup = await readBackup(path, dataDir, strings)
  if (backup.prefix !== prefix) throw new CliError(interpolate(strings.otherPrefix, { prefix: backup.prefix }))

  const keySource = locateKey({ dataDir }).kind
  const currentKey = keySource === 'none' ? undefined : loadKey({ dataDir })
  // Prefer the key in the backup, unless `QUORUM_KEY` is set (`given`). That variable overrides the key file on every
  // startup, so a restored key would never be used.
  const key = backup.keyHex && keySource !== 'given' ? Buffer.from(backup.keyHex, 'hex') : currentKey
  if (!key || !backup.isSignedWith(key)) throw new CliError(interpolate(strings.otherKey, { dataDir }))

  if (await isInUse(redis, prefix)) throw new CliError(strings.running)
  const currentData = await takeBackup(store)
  if (currentData.keys.length > 0 && !replace)
    throw new CliError(interpolate(strings.hasData, { path: quoteForShell(path) }))

  // The checks have passed. Save the current data and key before overwriting them.
  await mkdir(dataDir, { recursive: true, mode: 0o700 })
  const copyPath = join(dataDir, datedFileName('before-restore'))
  if (currentData.keys.length + currentData.files.length > 0) {
    await writeBackupFile(copyPath, currentData, currentKey ?? key)
    console.log(interpolate(strings.saved, { path: copyPath }))
  }

  if (currentKey && !currentKey.equals(key)) {
    await rename(join(dataDir, 'key'), `${copyPath}.key`)
    console.log(interpolate(strings.keySaved, { path: `${copyPath}.key` }))
  }
  // Write the key file if there was no key, or if we have just moved a different one away.
  if (!currentKey?.equals(key)) {
    await writeFile(join(dataDir, 'key'), `${key.toString('hex')}\n`, { mode: 0o600, flush: true })
  }

  await restoreBackup(store, backup)
  await openAudit({ ...store, key }).log.append({ kind: 'restored', result: backup.createdAt })
  console.log(interpolate(strings.done, { createdAt: `${backup.createdAt.slice(0, 16).replace('T', ' ')} UTC` }))
}

/** Reads the backup file, and converts any failure into a `CliError` that tells the user what to do. */
function readBackup(path: string, dataDir: string, texts: Texts): Promise<SignedBackup> {
  return readBackupFile(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EACCES') throw new CliError(describeDenial(resolve(path), dataDir, texts))
    if (error.syscall) throw new CliError(interpolate(texts.unreadable, { path, code: error.code ?? error.message }))
    throw new CliError(interpolate(error instanceof NewerBackup ? texts.newer : texts.damaged, { path }))
  })
}

/**
 * Builds the error message for a backup that the current user may not read. It says who owns the file and includes a
 * shell command that makes a readable copy. Backups have mode 600, so a service account runs into this when another
 * user made the backup.
 */
function describeDenial(path: string, dataDir: string, texts: Texts): string {
  // If we may not enter a parent folder, we can't even see the file's owner. Walk up to the deepest visible path.
  let blockingPath = path
  while (!existsSync(blockingPath)) blockingPath = dirname(blockingPath)

  const user = nameUser(getOwnUid())
  const values = { path, folder: blockingPath, user, owner: nameUser(statSync(blockingPath).uid) }
  const reason = interpolate(blockingPath === path ? texts.denied : texts.deniedFolder, values)
  const copyPath = resolve(dataDir, `copy-of-${basename(path)}`)
  return `${reason}\n  ${shellLine`install -m 600 -o ${user} ${path} ${copyPath}`}`
}
