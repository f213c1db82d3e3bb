import { expect, test } from 'vitest'
import { forecastFrom } from '../../../src/cluster/storage/forecast.ts'
import { StorageHistoryReply } from '../../../src/proxmox/replies/storage.ts'

const daySeconds = 86_400
const forecastOf = (...usedByDay: (number | undefined)[]) =>
  forecastFrom(
    StorageHistoryReply.parse(usedByDay.map((used, day) => ({ time: day * daySeconds, used, total: used && 1000 }))),
  )

test('growth gives the day on which a storage is full, also with gaps in its statistics', () => {
  expect(forecastOf(undefined, 100, undefined, 300, 400, undefined)).toEqual({
    kind: 'fills',
    daysLeft: expect.closeTo(6),
    bytesPerDay: expect.closeTo(100),
    fullAtMs: 10 * daySeconds * 1000,
  })
})

test.each([
  ['no statistics', [undefined], 'unknown'],
  ['one day of statistics', [100, 900], 'unknown'],
  ['no growth', [500, 500, 500], 'steady'],
  ['shrinking data', [900, 800, 700], 'steady'],
  ['room for years', [1, 2, 3], 'steady'],
  ['growth that ended weeks ago', [100, 500, ...Array(15).fill(900)], 'steady'],
  ['no room', [1000], 'full'],
])('no day is named for a storage with %s', (_, usedByDay, kind) => {
  expect(forecastOf(...usedByDay).kind).toBe(kind)
})
