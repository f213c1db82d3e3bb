/** The simulator's HA manager against the decisions of Proxmox's own. */
import { expect, test } from 'vitest'
import { readHaRecords } from '../../proxmox/ha-records.ts'
import { replayRecord } from './replay-record.ts'

test.each(readHaRecords())('$id ends as it did in Proxmox', async (record) => {
  const { before, after, back, hangs, reset } = record
  expect(await replayRecord(record)).toEqual({ before, after, back, hangs, reset })
})
