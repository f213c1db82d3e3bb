/** Random follow-ups to earlier lines. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { blank } from '../../../src/core/conversation.ts'
import { completeLine } from '../../../src/dialog/conversation/complete-line.ts'
import { createReader } from '../../../src/dialog/conversation/completion.ts'
import { likeliestOf } from '../../../src/dialog/resolver/interpret.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { isWholeRun } from '../../sample.ts'
import { inventory } from '../resolver/inventory.ts'
import { subject } from './web-subject.ts'

const words =
  `no, yes sorry same for and it them that the second one other last make reboot delete snapshot backup template apágala la
  web db pve2 nas1 web9 8G 4 cores more tomorrow at 6am yesterday called not instead constructor memory:4G $& ( [ \\ " ? *`.split(
    /\s+/,
  )

const line = fc.array(fc.oneof({ arbitrary: fc.constantFrom(...words), weight: 9 }, fc.string({ maxLength: 6 })), {
  minLength: 1,
  maxLength: 5,
})
const previous = fc.constantFrom(
  'give web 4G',
  'move web to pve2 tomorrow at 6am',
  'create a vm',
  'is db up?',
  'vm set web memory:4G',
  'reboot web and web9',
)

test('any line after any other is completed or asked about, and names no guest that was never mentioned', async () => {
  await fc.assert(
    fc.property(line, previous, fc.boolean(), (parts, sentence, isOpen) => {
      const reader = createReader(inventory, catalogue, [])
      const { request } = likeliestOf(reader.interpret(sentence))!
      const completed = completeLine(parts.join(' '), { subject, previous: { request, isOpen }, offered: [] }, reader)

      if (!completed.asks) expect(completed.sentence).not.toContain(blank)
      expect(completed.sentence).not.toMatch(/\b(?:files|dns)\b/)
    }),
    { numRuns: isWholeRun ? 1000 : 200 },
  )
})
