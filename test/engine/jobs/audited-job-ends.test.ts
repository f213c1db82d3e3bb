import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { ReadEntry } from '../../../src/core/audit.ts'
import { AuditedJobEnds } from '../../../src/engine/jobs/audited-job-ends.ts'
import { EndedJobs } from '../../../src/engine/jobs/ended-jobs.ts'
import { gate } from '../../fixtures/test-redis.ts'

let dataDir: string
beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'quorum-ends-'))
})
afterEach(() => rm(dataDir, { recursive: true, force: true }))

const jobEnd = { id: '1-0', seq: 1, prev: '', mac: 'a', record: { kind: 'ended', job: 'j-1', result: 'ok' } }
const atOnce = async () => {}

/**
 * Reads a trail with the end of one job. Each option holds up one step, so that a test can close the reader during it.
 */
function openReader({ beforeEntry = atOnce, beforeWrite = atOnce, beforeLoss = atOnce }) {
  async function* entries() {
    await beforeEntry()
    yield jobEnd as ReadEntry & { id: string }
  }

  class SlowEndedJobs extends EndedJobs {
    override async add(id: string, state: string) {
      await beforeWrite()
      await super.add(id, state)
    }
  }

  const lost = vi.fn()
  const reader = new AuditedJobEnds({
    trail: { entries, entriesAfter: async function* () {} },
    log: { unread: new Set(), hasLost: () => beforeLoss().then(() => true) },
    ended: new SlowEndedJobs(dataDir, Date.now, 'told-ends'),
    acted: new EndedJobs(dataDir, Date.now, 'acted-jobs'),
    now: Date.now,
    broken: () => {},
    lost,
  })
  return { reader, lost }
}

describe('closing the reader of job ends, after which its folder and its keys may be deleted', () => {
  test('waits for a file that is being written', async () => {
    const disk = gate()
    const { reader } = openReader({ beforeWrite: disk.pass })
    reader.catchUp().catch(() => {})
    await disk.arrived

    const hasClosed = vi.fn()
    const closing = reader.close().then(hasClosed)
    await setImmediate()
    expect(hasClosed).not.toHaveBeenCalled()

    disk.open()
    await closing
    expect(await reader.of('j-1')).toBe('ok')
  })

  test('does not wait for Redis, and writes no entry that arrives later', async () => {
    const redis = gate()
    const { reader } = openReader({ beforeEntry: redis.pass })
    const reading = reader.catchUp()
    await redis.arrived

    await reader.close()
    redis.open()

    await expect(reading).rejects.toThrow('aborted')
    expect(await readdir(dataDir)).toEqual([])
  })

  test('does not report a trail that is deleted afterwards as lost', async () => {
    const redis = gate()
    const { reader, lost } = openReader({ beforeLoss: redis.pass })
    await reader.catchUp()
    const reading = reader.catchUp()
    await redis.arrived

    await reader.close()
    redis.open()

    await expect(reading).rejects.toThrow('aborted')
    expect(lost).not.toHaveBeenCalled()
  })
})
