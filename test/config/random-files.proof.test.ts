// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the file's own references are written that way
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { ConfigFaults } from '../../src/config.ts'
import { anyCharacter } from '../any-character.ts'
import { example, load, secrets } from './files.ts'

describe('whatever the file holds, ConfigFaults is the only error', () => {
  const only = (text: string) => {
    try {
      load(text, 'root-worker', secrets)
    } catch (error) {
      if (!(error instanceof ConfigFaults)) throw error
      expect(error.faults.length).toBeGreaterThan(0)
      for (const { says, hint, line } of error.faults) expect(says !== '' && hint !== '' && line >= 0).toBe(true)
    }
  }

  test('any text', async () => {
    await fc.assert(fc.property(fc.string({ unit: anyCharacter, maxLength: 200 }), only), { numRuns: 150 })
    const yamlish = fc.array(fc.constantFrom(...'ab:-?[]{}#&*!|>\'"%@`,$\n \t0.~'), { maxLength: 60 })
    await fc.assert(
      fc.property(
        yamlish.map((parts) => parts.join('')),
        only,
      ),
      { numRuns: 250 },
    )
  })

  test('any values under the keys that exist', async () => {
    const value = fc.letrec<{ any: unknown }>((tie) => ({
      any: fc.oneof(
        { depthSize: 'small' },
        fc.constantFrom(null, true, 0, -1, 1e21, '', 'main', 'ana', '2s', 'https://h', 'slack:U1', '${X}', '${file:x}'),
        fc.string(),
        fc.array(tie('any'), { maxLength: 3 }),
        fc.dictionary(
          fc.constantFrom(
            'name',
            'endpoints',
            'token',
            'tokens',
            'listen',
            'url',
            'policy',
            'who',
            'ids',
            'tcp',
            '__proto__',
            'constructor',
          ),
          tie('any'),
          { maxKeys: 4 },
        ),
      ),
    })).any
    const sections = [
      'clusters',
      'hosts',
      'chat',
      'channels',
      'people',
      'roles',
      'approvals',
      'oncall',
      'heartbeat',
      'http',
      'power',
      'probes',
      'redis',
    ]
    const file = fc.dictionary(fc.constantFrom(...sections), value)
    await fc.assert(
      fc.property(
        file.map((data) => JSON.stringify(data)),
        only,
      ),
      { numRuns: 250 },
    )
  })

  test('the example with any piece cut out or doubled', async () => {
    const text = readFileSync(example, 'utf8')
    const cut = fc.tuple(fc.nat(text.length), fc.nat(60), fc.boolean()).map(([from, length, twice]) => {
      const piece = text.slice(from, from + length)
      return text.slice(0, from) + (twice ? piece + piece : '') + text.slice(from + length)
    })
    await fc.assert(fc.property(cut, only), { numRuns: 100 })
  })
})
