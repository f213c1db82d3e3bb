import { afterAll, describe, expect, test } from 'vitest'
import { stringsByLanguage } from '../../src/chat/web/page/texts.ts'
import type { Message } from '../../src/core/message.ts'
import { withHintButtons } from '../../src/dialog/buttons/hint-buttons.ts'
import { withWordedButtons } from '../../src/syntax/labels/buttons.ts'
import { parseLine } from '../../src/syntax/parse-line.ts'
import { spellMessage } from '../../src/syntax/spell-message.ts'
import { CommandHarness, catalogue, strings } from './fixtures/harness.ts'

const harness = await CommandHarness.open()
await harness.machine(100, 'web1')
afterAll(() => harness.close())

const firstColumn = ({ table }: Message): string[] => table?.rows.map(([first]) => first!) ?? []
const linesOf = ({ actions = [] }: Message): (string | undefined)[] => actions.map(({ line }) => line)
const sayInSpanish = async (line: string): Promise<Message> =>
  spellMessage(withWordedButtons(await harness.say(line), 'es', catalogue), 'es', catalogue)

describe('help', () => {
  test('begins with plain words and the main job', async () => {
    const help = await harness.say('help', 'admin')

    expect(help.text).toContain('plain words')
    expect(linesOf(help)).toEqual(['vm disk move 100 scsi0 Storage', 'vm create', 'ha groups', 'help all'])
  })

  test.each(['en', 'es'] as const)(
    'the empty web chat suggests words that lead to the main job (%s)',
    async (language) => {
      const [join, create, groups, drill] = stringsByLanguage[language].starters.slice(1)
      const answerTo = async (words = '') => JSON.stringify(await harness.say(words, 'admin', language))

      expect.soft(await answerTo(join)).toMatch(/cluster (?:join|unir)/)
      expect.soft(await answerTo(create)).toMatch(/vm (?:create|crear)/)
      expect.soft(await answerTo(groups)).toMatch(/HA groups of|Grupos de HA de/)
      expect.soft(await answerTo(drill)).toMatch(/drill run|simulacro ejecutar/)
    },
  )

  test('an English reader gets no Spanish names', async () => {
    expect(JSON.stringify(await harness.say('help vm'))).not.toContain('máquina')
  })

  test('tells a person without a role whom to ask', async () => {
    const help = await harness.say('help', 'nobody')

    expect(linesOf(help)).toEqual(['whoami', 'glossary', 'language', 'help all'])
    expect(help.fields?.[0]?.value).toContain('ask: ')
  })

  test('help all has every group and every command outside one', async () => {
    const names = new Set(catalogue.entries.map(({ group, path }) => group ?? path))
    expect(new Set(firstColumn(await harness.say('help all', 'admin')))).toEqual(names)
  })

  test('a large group shows five commands, names the others, and has a button for all', async () => {
    const help = await harness.say('help vm')

    expect(firstColumn(help)).toEqual(['vm list', 'vm create', 'vm start', 'vm shutdown', 'vm show'])
    expect(help.fields?.[0]?.value).toContain('disk resize')
    const all = await harness.say(linesOf(help)[0]!)
    expect(firstColumn(all)).toHaveLength(catalogue.entries.filter(({ group }) => group === 'vm').length)
  })

  test('a command with many arguments names them, and has a button for their descriptions', async () => {
    const help = await harness.say('help vm create')

    expect(help.fields?.[0]?.value).toBe('/pve vm create NAME')
    expect(help.fields?.at(-1)?.value).toContain('memory')
    const all = await harness.say(linesOf(help)[0]!)
    expect(firstColumn(all)).toEqual(Object.keys(catalogue.commandAt('vm create').args.shape))
  })

  test('the plain words that it suggests work, in both languages', async () => {
    for (const language of ['en', 'es']) {
      const { text = '' } = await harness.say('help', 'operator', language)
      const [question, order] = [...text.matchAll(/[“«](.+?)[”»]/g)].map(([, words]) => words!)

      expect((await harness.say(question!)).error, question).toBeUndefined()
      expect(linesOf(await harness.say(order!))[0], order).toMatch(/^vm (?:start|iniciar) web1/)
    }
  })

  test('is in Spanish for a Spanish reader who types the English word', async () => {
    expect((await harness.say('help', 'operator', 'es')).title).toBe('Comandos')
  })

  test('an English reader sees no Spanish names', async () => {
    expect(JSON.stringify(await harness.say('help node all'))).not.toContain('nodo')
    expect(JSON.stringify(await harness.say('help vm show all'))).not.toContain('mostrar')
  })

  test('a Spanish reader sees Spanish commands and keys', async () => {
    const help = await sayInSpanish('ayuda')

    expect(linesOf(help)).toEqual(['vm disco mover 100 scsi0 Storage', 'vm crear', 'ha grupos', 'ayuda todos'])
    expect(firstColumn(await sayInSpanish('ayuda vm cambiar todos'))).toContain('memoria')
  })
})

describe('an unknown term', () => {
  test('offers the closest ones', async () => {
    const card = await harness.say('glossary fensing')

    expect(card.error?.says).toBe('Unknown term: "fensing".')
    expect(linesOf(card)).toEqual(['glossary fencing'])
  })

  test('offers the glossary if none is close', async () => {
    expect(linesOf(await harness.say('glossary xyzzy'))).toEqual(['glossary'])
  })
})

describe('the hint of a refusal', () => {
  test.each([
    ['vm show nothing-like-it', ['vm list']],
    ['vm set web1 memory:much', ['help vm set']],
    ['vm set web1 memry:2G', ['vm set web1 memory:2G', 'help vm set']],
    ['vm list cluster:elsewhere', ['vm list cluster:main']],
  ])('%s has the buttons %j', async (line, lines) => expect(linesOf(await harness.say(line))).toEqual(lines))

  test('is in Spanish for a Spanish reader, with the same code and action id', async () => {
    const card = await sayInSpanish('vm cambiar web1 memoria:mucha')

    expect(card.error).toMatchObject({ code: 'bad-argument', hint: 'ayuda vm cambiar', commands: ['ayuda vm cambiar'] })
    expect(card.error?.fields?.memory).toMatch(/^memoria: «mucha»/)
    expect(card.actions).toEqual([
      { id: 'run.help.vm.set', label: 'Ayuda: Cambiar un guest', line: 'ayuda vm cambiar', style: 'primary' },
    ])
  })

  test('offers no command that needs a role which its reader lacks', async () => {
    const refusal: Message = {
      title: '',
      state: 'refused',
      error: { code: 'x', says: '', hint: '`vm start 100`, `vm list`' },
    }
    const offer = (identity: string) => {
      const about = {
        conversation: { identity, target: 'web:general' },
        parsed: parseLine('no such command', catalogue),
        strings: strings.en,
        own: undefined,
      }
      return withHintButtons(refusal, about, harness.services)
    }

    expect(linesOf((await offer('web:operator')).message)).toEqual(['vm start 100', 'vm list'])
    expect(linesOf((await offer('web:viewer')).message)).toEqual(['vm list'])
    expect(linesOf((await offer('web:nobody')).message)).toEqual([])
  })
})
