import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import { leastPrivilege } from '../../access/least-privilege.ts'
import { configurationReference } from '../../config/reference.ts'
import type { Catalogue } from '../../core/catalogue.ts'
import type { Language } from '../../core/language.ts'
import type { Words } from '../../core/ports.ts'
import { reference } from '../../core/reference.ts'
import { errorReference } from '../../proxmox/error-reference.ts'

export function configure(command: Command): void {
  command.action(async () => {
    const { loadCatalogue, words } = await import('../runtime.ts')
    for (const [name, text] of generatedDocs(await loadCatalogue(), words)) writeFileSync(join('docs', name), text)
  })
}

/** The generated pages of docs/, by file name. A test fails when docs/ differs from them. */
export const generatedDocs = (catalogue: Catalogue, words: Record<Language, Words>): Map<string, string> =>
  new Map([
    ['commands.md', reference(catalogue, 'en', words.en)],
    ['comandos.md', reference(catalogue, 'es', words.es)],
    ['configuration.md', configurationReference()],
    ['errors.md', errorReference('en', words.en)],
    ['errores.md', errorReference('es', words.es)],
    ['least-privilege.md', leastPrivilege(catalogue)],
  ])
