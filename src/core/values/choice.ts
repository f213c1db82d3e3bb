import { parseBoolean } from './boolean.ts'
import { parseDurationMs } from './duration.ts'

/** The option that a text means: `Admin` is `admin`, `120min` is `2h`, and `no` is `off`. */
export function parseChoice<Option extends string>(options: readonly Option[], text: string): Option | undefined {
  const typed = text.trim().toLowerCase()
  const exact = options.find((option) => option.toLowerCase() === typed)
  return exact ?? options.find((option) => meaningOf(option) === meaningOf(typed))
}

const optionsBySpanishWord: ReadonlyMap<string, string> = new Map([
  ['respaldos', 'backups'],
  ['almacenamiento', 'storage'],
  ['discos', 'disks'],
  ['discos-sin-usar', 'unused-disks'],
  ['replicación', 'replication'],
  ['replicacion', 'replication'],
  ['bloqueos', 'locks'],
  ['certificados', 'certificates'],
  ['repositorios', 'repositories'],
  ['versiones', 'versions'],
  ['reinicios', 'reboots'],
])

const meaningOf = (text: string): number | boolean | string =>
  parseDurationMs(text) ?? parseBoolean(text) ?? optionsBySpanishWord.get(text) ?? text
