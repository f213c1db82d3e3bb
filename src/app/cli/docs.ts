import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import { leastPrivilege } from '../../cluster/access/least-privilege.ts'
import { configurationReference } from '../../config/reference.ts'
import type { Language } from '../../core/language.ts'
import type { Words } from '../../core/ports.ts'
import { reference } from '../../dialog/help/reference.ts'
import { errorReference } from '../../proxmox/errors/error-reference.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'

export function configure(command: Command): void {
  command.action(async () => {
    const { loadCatalogue, words } = await import('../runtime.ts')
    for (const [name, text] of generatedDocs(await loadCatalogue(), words)) writeFileSync(join('docs', name), text)
  })
}

/** The generated pages of docs/, by their path in it. A test fails when docs/ differs from them. */
export const generatedDocs = (catalogue: Catalogue, words: Record<Language, Words>): Map<string, string> =>
  new Map([
    ['reference/commands.md', reference(catalogue, 'en', words.en)],
    ['es/commands.md', reference(catalogue, 'es', words.es)],
    ['reference/configuration.md', configurationReference()],
    ['reference/errors.md', errorReference('en', words.en)],
    ['es/errors.md', errorReference('es', words.es)],
    ['reference/least-privilege.md', leastPrivilege(catalogue)],
  ])
