import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { loadSchema } from '../../src/simulator/schema/load.ts'
import { type Encoding, findEndpoint, verifyParams } from '../../src/simulator/schema/verify.ts'

const versions = ['7.2', '8.4', '9.2'] as const
const schema = loadSchema('9.2')

const endpoints = versions.flatMap((version) =>
  Object.values(loadSchema(version).endpoints).flatMap((methods) => Object.values(methods)),
)

/** A JSON value, or a text that looks like a property string or a list. */
const value = fc.oneof(
  fc.jsonValue({ maxDepth: 2 }),
  fc.stringMatching(/^[a-z0-9=,:;./ +-]{0,40}$/),
  fc
    .array(fc.tuple(fc.string({ maxLength: 6 }), fc.string({ maxLength: 6 })), { maxLength: 4 })
    .map((pairs) => pairs.map(([key, text]) => `${key}=${text}`).join(',')),
)

const call = fc.constantFrom(...endpoints).chain((facts) => {
  const known = Object.keys(facts.params).map((name) => name.replace('[n]', '0'))
  const name = fc.oneof(fc.constantFrom('node', '__proto__', 'constructor', ...known), fc.string({ maxLength: 8 }))
  return fc.record({ facts: fc.constant(facts), given: fc.dictionary(name, value, { maxKeys: 8 }) })
})

describe('whatever is sent', () => {
  test('verifyParams does not throw, and a refusal names what it refuses', async () => {
    await fc.assert(
      fc.property(call, fc.constantFrom<Encoding>('form', 'json', 'none'), ({ facts, given }, encoding) => {
        const verified = verifyParams(facts, given, encoding)
        if (verified.ok) expect(Object.keys(given)).toEqual(expect.arrayContaining(Object.keys(verified.params)))
        else expect(Object.values(verified.errors).every((text) => text.length > 0)).toBe(true)
      }),
      { numRuns: 3000 },
    )
  })

  test('what passed passes again, unchanged', async () => {
    await fc.assert(
      fc.property(call, ({ facts, given }) => {
        const once = verifyParams(facts, given, 'form')
        fc.pre(once.ok)
        expect(verifyParams(facts, once.ok ? once.params : {}, 'form')).toEqual(once)
      }),
      { numRuns: 300, maxSkipsPerRun: 1000 },
    )
  })

  test('findEndpoint does not throw', async () => {
    const segment = fc.oneof(fc.string(), fc.constantFrom('nodes', 'pve1', 'qemu', '%', '%2F', '..', '__proto__'))
    await fc.assert(
      fc.property(fc.array(segment, { maxLength: 6 }), fc.string(), (segments, method) => {
        expect(findEndpoint(schema, method, segments.join('/'))?.template ?? '').toBeTypeOf('string')
      }),
    )
  })
})
