import { describe, expect, test } from 'vitest'
import { loadCatalogue, strings } from '../../src/app/runtime.ts'
import { UserError } from '../../src/core/errors.ts'
import type { Message } from '../../src/core/message.ts'
import { toMessageError } from '../../src/syntax/error-message.ts'
import { repairHint } from '../../src/syntax/repair-hint.ts'
import { spellLine } from '../../src/syntax/spell-line.ts'
import { spellMessage } from '../../src/syntax/spell-message.ts'

const catalogue = await loadCatalogue()
const spell = (parts: Partial<Message>): Message =>
  spellMessage({ title: '', state: 'info', ...parts }, 'es', catalogue)

describe('a card for a Spanish reader', () => {
  test.each([
    ['Prueba: `/pve status` · `vm list`', 'Prueba: `/pve estado` · `vm listar`'],
    ['Enciéndelo: node wake pve2. Mira: why 100', 'Enciéndelo: nodo encender pve2. Mira: porqué 100'],
    ['Nada se mueve hasta vm resume y después sigue.', 'Nada se mueve hasta vm reanudar y después sigue.'],
    ['Para crear una: ha group create NAME nodes:pve1', 'Para crear una: ha grupo crear NOMBRE nodos:pve1'],
    ['Agrega wipe:yes, o prueba sin disk: y memory:.', 'Agrega borrar:sí, o prueba sin disco: y memoria:.'],
  ])('%s becomes %s', (text, spanish) => expect(spell({ text }).text).toBe(spanish))

  test.each([
    'En un nodo: pvecm status',
    'Mira: quorum audit verify',
    'Proxmox informa: cluster join failed',
    'Enlace: down',
    'status',
    'Guests afectados: status, health',
    'status no está en ejecución.',
    'Volumen backup:iso/a.iso',
    'No existe «vm start web1».',
    'Agrega bajo `people:` en quorum.yaml: - { name: ana, role: viewer }',
    '```\nceph status\n```',
    'For English: `language en`',
  ])('%s stays as it is', (text) => expect(spell({ text }).text).toBe(text))

  test('what somebody typed stays in the title and in a table', () => {
    const typed = { title: 'vm start web1', table: { columns: ['Línea'], rows: [['/pve vm start web1']] } }
    expect(spell(typed)).toMatchObject(typed)
  })

  test('no hint of a refusal offers an English command, and each command is found in its hint', () => {
    const ownRefusals = catalogue.entries.map(({ command }) => command.text.es.errors ?? {})
    const values = {
      vmid: 100,
      guest: 100,
      node: 'pve1',
      job: 'j-1',
      storage: 'nas',
      incident: 'i-1',
      command: 'vm start',
    }

    for (const errors of [strings.es.errors, ...new Set(ownRefusals)]) {
      for (const code of Object.keys(errors)) {
        const error = toMessageError(strings.es, errors, UserError.unchecked(code, values))
        const english = repairHint(error, undefined, catalogue).error
        const { hint, commands = [] } = spell({ error: english }).error!
        for (const line of commands) {
          expect(hint, code).toContain(line)
          expect(spell({ text: `\`${line}\`` }).text, code).toBe(`\`${line}\``)
        }
      }
    }
  })

  test.each(['unknown-argument', 'left-over', 'not-allowed'])('%s names every command as it is typed', (code) => {
    for (const { path } of catalogue.entries) {
      const refusal = UserError.unchecked(code, { command: path })
      const error = toMessageError(strings.es, undefined, refusal)
      expect.soft(spell({ error }).error?.says).toBe(error.says.replace(path, spellLine(path, 'es', catalogue)))
    }
  })

  test('a refusal names keys and options in Spanish', () => {
    const tell = (code: string, values: Record<string, string>) =>
      toMessageError(strings.es, undefined, UserError.unchecked(code, values)).says

    expect(tell('unknown-argument-near', { command: 'x', given: 'memria', near: 'memory' })).toContain('decir memoria?')
    expect(tell('bad-argument', { arg: 'type', given: 'x', kind: 'choice', options: 'bridge, bond' })).toMatch(
      /^tipo: .*puente, bond/,
    )
  })
})
