/** The simulator's HA manager against the decisions of Proxmox's own. */
import { expect, test } from 'vitest'
import { readHaRecords } from '../../proxmox/ha-records.ts'
import { sample } from '../../sample.ts'
import { replayRecord } from './replay-record.ts'

const records = readHaRecords()
const ids = sample(
  records.map(({ id }) => id),
  { oneIn: 3, salt: 'decisions' },
)

test.each(records.filter(({ id }) => ids.includes(id)))('$id ends as it did in Proxmox', async (record) => {
  const { before, after, back, hangs, reset } = record
  expect(await replayRecord(record)).toEqual({ before, after, back, hangs, reset })
})
