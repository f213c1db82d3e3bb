/**
 * The `quorum backup` command, which saves Quorum's own data (not the guests'): its Redis entries and its files in the
 * data folder.
 *
 * The data is signed with the installation's key and is useless without it. So the command first checks that the
 * available key matches the data, and afterwards tells the user where that key is. It never overwrites a file.
 */
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import { loadKey, locateKey } from '../../config.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { quoteForShell } from '../../core/shell.ts'
import { type StoreLocation, takeBackup } from '../../engine/store/backup.ts'
import { writeBackupFile } from '../../engine/store/backup-file.ts'
import { refuseNewerFormat } from '../../engine/store/format.ts'
import { checkKeyFit } from '../../engine/store/key-fit.ts'
import { CliError } from '../cli-error.ts'
import { datedFileName, withStore } from '../with-store.ts'
import { languageOption } from './terminal-language.ts'

const texts = defineTexts({
  en: {
    exists: '{path} exists already. Give another name, or a folder.',
    otherKey:
      'The key of the data is neither in QUORUM_KEY nor in {dataDir}. Run this with the same QUORUM_KEY or QUORUM_DATA as the bot.',
    empty:
      'This Redis has no data under the prefix "{prefix}". Run this with the same REDIS_URL and quorum.yaml as the bot.',
    unwritable: '{path} cannot be written ({code}). Choose a folder that exists, is writable and has free space.',
    done: 'Saved {path} (entries of Redis: {keyCount}, files: {fileCount}). To restore it: quorum restore {quotedPath}',
    withKey: 'The backup contains the key. Keep it as secret as a password.',
    withoutKey:
      'The backup cannot be restored without the key, which is in {place}. Keep a copy of it, or use --with-key.',
    settings: 'quorum.yaml and the .env files are not included.',
  },
  es: {
    exists: '{path} ya existe. Indica otro nombre o una carpeta.',
    otherKey:
      'La clave de los datos no está en QUORUM_KEY ni en {dataDir}. Ejecuta esto con el mismo QUORUM_KEY o QUORUM_DATA que el bot.',
    empty:
      'Este Redis no tiene datos con el prefijo "{prefix}". Ejecuta esto con el mismo REDIS_URL y quorum.yaml que el bot.',
    unwritable:
      'No se puede escribir {path} ({code}). Elige una carpeta que exista, permita escribir y tenga espacio libre.',
    done: 'Se guardó {path} (entradas de Redis: {keyCount}, archivos: {fileCount}). Para restaurarlo: quorum restore {quotedPath}',
    withKey: 'El respaldo contiene la clave. Protégelo como una contraseña.',
    withoutKey:
      'El respaldo no se puede restaurar sin la clave, que está en {place}. Guarda una copia de ella o usa --with-key.',
    settings: 'quorum.yaml y los archivos .env no están incluidos.',
  },
})

interface Options {
  withKey: boolean
  language: Language
}

export function configure(command: Command): void {
  command
    .option('--with-key', 'put the key into the backup, so that the file alone is enough to restore it', false)
    .addOption(languageOption())
    .action((target: string | undefined, options: Options) =>
      withStore(options.language, (store) => backUp(store, target ?? '.', options)),
    )
}

async function backUp(store: StoreLocation, fileOrFolder: string, { withKey, language }: Options): Promise<void> {
  const strings = texts[language]
  const { redis, prefix, dataDir } = store

  const isFolder = existsSync(fileOrFolder) && statSync(fileOrFolder).isDirectory()
  const path = isFolder ? join(fileOrFolder, datedFileName('quorum-backup')) : fileOrFolder
  if (existsSync(path)) throw new CliError(interpolate(strings.exists, { path }))

  await refuseNewerFormat(redis, prefix)
  const keyLocation = locateKey({ dataDir })
  if (keyLocation.kind === 'none') throw new CliError(interpolate(strings.otherKey, { dataDir }))
  const key = loadKey({ dataDir })
  if ((await checkKeyFit({ redis, prefix, key })) === 'other-key')
    throw new CliError(interpolate(strings.otherKey, { dataDir }))

  const backup = await takeBackup(store)
  if (backup.keys.length === 0) throw new CliError(interpolate(strings.empty, { prefix }))
  if (withKey) backup.keyHex = key.toString('hex')
  await writeBackupFile(path, backup, key).catch(({ code, message }: NodeJS.ErrnoException) => {
    throw new CliError(interpolate(strings.unwritable, { path, code: code ?? message }))
  })

  console.log(
    interpolate(strings.done, {
      path,
      quotedPath: quoteForShell(path),
      keyCount: backup.keys.length,
      fileCount: backup.files.length,
    }),
  )
  console.log(withKey ? strings.withKey : interpolate(strings.withoutKey, { place: keyLocation.file ?? 'QUORUM_KEY' }))
  console.log(strings.settings)
}
