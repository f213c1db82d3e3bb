import { afterAll, beforeAll, expect, test } from 'vitest'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { isWholeRun } from '../../sample.ts'

import { createTrail, expectChangedBytesToBeFound, move } from './archive-fixture.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

test.runIf(isWholeRun)('any changed byte of a file is a fault', () => expectChangedBytesToBeFound(testRedis, 1))

test('more entries than one read returns move at once, and exactly the recent ones stay', async () => {
  const entries = isWholeRun ? 2050 : 1050
  const { redis, stream, main } = await createTrail(testRedis, { entries })
  await move(main)
  expect(await redis.xlen(stream)).toBe(4)
  expect(await main.trail.verify()).toMatchObject({ entries, faults: [] })
})
