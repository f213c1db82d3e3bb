/** The `quorum docs` command, which regenerates the reference pages in docs/. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import { renderLeastPrivilegePage } from '../../cluster/access/least-privilege.ts'
import { configurationReference } from '../../config/reference.ts'
import type { Language } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { reference } from '../../dialog/help/reference.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'

export function configure(command: Command): void {
  command.action(async () => {
    const { loadCatalogue, strings: sharedStrings } = await import('../runtime.ts')
    for (const [name, text] of generatedDocs(await loadCatalogue(), sharedStrings))
      writeFileSync(join('docs', name), text)
  })
}

/** Returns the generated pages by their path within docs/. A test fails if the files in docs/ differ from these. */
export const generatedDocs = (catalogue: Catalogue, strings: Record<Language, Strings>): Map<string, string> =>
  new Map([
    ['reference/commands.md', reference(catalogue, 'en', strings.en)],
    ['es/commands.md', reference(catalogue, 'es', strings.es)],
    ['reference/configuration.md', configurationReference()],
    ['reference/least-privilege.md', renderLeastPrivilegePage(catalogue)],
  ])
