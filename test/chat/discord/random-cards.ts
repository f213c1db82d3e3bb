/**
 * A property test for the Discord renderer, shared by its short and long test files. Whatever text a message contains,
 * the rendered request must be valid for Discord and must not ping anyone.
 */
import * as fc from 'fast-check'
import { expect } from 'vitest'
import { render, renderShort } from '../../../src/chat/discord/render.ts'
import { actionIds, type Message, type State } from '../../../src/core/message.ts'
import { anyCharacter } from '../../any-character.ts'
import { messageProblems, pingsOf } from '../../stand-ins/discord/message-rules.ts'
import { specProblems } from '../../stand-ins/discord/spec.ts'

export const english = { language: 'en' } as const
/** Text with Discord mentions and Markdown, all of which the renderer has to neutralize. */
export const nasty =
  '@everyone <@1> <@&2> <#3> **b** __u__ ~~s~~ ||x|| `c` ```d``` [l](https://evil.example) > # - 1. \\ _'
export const arabic = 'خادم الملفات'
export const family = '👩‍👩‍👧‍👦'

/** Lists what is wrong with a request to create a message: schema errors, unknown fields, broken limits and pings. */
export const problemsOf = (body: unknown): string[] => {
  const { problems, unknown } = specProblems('create_message', body)
  return [...problems, ...unknown, ...messageProblems(body, { mayBeEphemeral: false, files: 0 }), ...pingsOf(body)]
}

export async function expectRandomCardsWithinLimits(count: number): Promise<void> {
  const text = fc.string({ unit: anyCharacter, maxLength: 300 })
  const piece = fc.oneof(
    text,
    fc.constantFrom(nasty, arabic, family, '```', '\\', 'https://a_b_c/*d*', '@here', '\u202e'),
  )
  const words = fc.array(piece, { maxLength: 8 }).map((pieces) => pieces.join(' '))
  const list = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 12 })
  const messages = fc.record<Message>(
    {
      title: words,
      state: fc.constantFrom<State>('ok', 'failed', 'waiting'),
      text: words,
      error: fc.record(
        { code: text, says: words, hint: words, raw: words },
        { requiredKeys: ['code', 'says', 'hint'] },
      ),
      fields: list(fc.record({ name: words, value: words })),
      table: fc.record({ columns: list(words), rows: list(list(words)) }),
      log: list(words),
      actions: list(fc.record({ id: fc.constantFrom(...actionIds), label: words })).map((actions) =>
        actions.filter(({ id }, i) => actions.findIndex((other) => other.id === id) === i),
      ),
    },
    { requiredKeys: ['title', 'state'] },
  )
  await fc.assert(
    fc.property(messages, (message) => {
      expect(problemsOf(render(message, 'c-1', english))).toEqual([])
      expect(problemsOf(renderShort(message, 'c-1', undefined, english))).toEqual([])
    }),
    { numRuns: count },
  )
}
