/**
 * Two people have confirmed jobs for one guest. The jobs share no lock, and one line has its name, the other its VMID.
 */
import { expect, test } from 'vitest'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { describeLaterWork } from '../../../src/core/work/held-guests.ts'
import type { OwnJob, OwnWork, WorkFilter } from '../../../src/core/work/own-work.ts'
import type { JobRecord } from '../../../src/engine/jobs/job-store.ts'
import { findEarlierJob } from '../../../src/engine/jobs/locking/earlier-job.ts'

const catalogue = await loadCatalogue()
const removal = {
  id: 'j-b',
  createdAt: 1000,
  cluster: 'main',
  requester: 'web:ana',
  path: 'ha remove',
  values: { guest: 'web1' },
  seen: { vmids: [100] },
  worker: 'ha-config',
  payload: { changes: [] },
} as unknown as JobRecord

test.for([
  ['is older', 'waits', { id: 'j-c', createdAt: 999, state: 'queued' }],
  ['is older and waits itself', 'waits', { id: 'j-c', createdAt: 999, state: 'waiting-for-lock' }],
  ['is as old, with a lower id', 'waits', { id: 'j-a', createdAt: 1000, state: 'queued' }],
  ['is as old, with a higher id', 'runs', { id: 'j-c', createdAt: 1000, state: 'queued' }],
  ['is newer', 'runs', { id: 'j-a', createdAt: 1001, state: 'waiting-for-lock' }],
  ['is newer and has begun', 'waits', { id: 'j-c', createdAt: 1001, state: 'running' }],
  ['has its result', 'runs', { id: 'j-a', createdAt: 999, state: 'ok' }],
] as const)('beside a job that %s, a job %s', async ([, expected, facts]) => {
  const subjects = { changes: ['guest:100'], uses: [] }
  const shutdown = { ...facts, requester: 'web:luis', path: 'vm shutdown', subjects } as unknown as OwnJob
  const work = { listUnfinished: async (_: string, filter: WorkFilter) => [shutdown].filter(filter) } as OwnWork

  const blocker = await findEarlierJob(removal, { catalogue, work })

  expect(blocker).toEqual(expected === 'waits' ? { lock: 'main:guest:100', holder: facts.id } : undefined)
})

test.for([
  ['a forced stop', 'runs', { path: 'vm stop' }],
  ['a reboot', 'waits', { path: 'vm reboot' }],
  ['a reboot by a role that is limited to pools', 'runs', { path: 'vm reboot', within: { guests: [], pools: [] } }],
] as const)("beside a colleague's shutdown, %s %s", async ([, expected, facts]) => {
  const subjects = { changes: ['guest:100'], uses: [] }
  const shutdown = { id: 'j-a', state: 'running', requester: 'web:luis', path: 'vm shutdown', subjects }
  const jobs = [shutdown as unknown as OwnJob]
  const work = { listUnfinished: async (_: string, filter: WorkFilter) => jobs.filter(filter) } as OwnWork

  const blocker = await findEarlierJob({ ...removal, ...facts } as unknown as JobRecord, { catalogue, work })

  expect(blocker?.holder).toBe(expected === 'waits' ? 'j-a' : undefined)
})

const guestProgress = { beganAt: 500, current: ['guest:100'], waiting: ['guest:101'], failed: ['guest:102'] }
const bulk = {
  id: 'j-a',
  state: 'running',
  path: 'backup run',
  subjects: { changes: ['guest:100', 'guest:101', 'guest:102', 'guest:103'], uses: [] },
  guestProgress,
}
const start = { path: 'vm start', worker: 'guest-power', payload: { action: 'start' } }
const rollback = { path: 'vm rollback', worker: 'snapshot-rollback', payload: { snapshot: 'old', start: false } }

test.for([
  ['a start', [100], start],
  ['a start that was queued before it began', [100, 101], { ...start, createdAt: 400 }],
  ['a start that became due after it began', [100], { ...start, createdAt: 400, dueAtMs: 600 }],
  ['a rollback', [100, 101, 102], rollback],
  ['the deletion of a snapshot', [100, 101, 102], { ...rollback, path: 'vm delsnapshot' }],
] as const)('a job on many guests holds back %s for the guests %j', async ([, expected, facts]) => {
  for (const requester of ['web:ana', 'web:luis']) {
    const jobs = [{ ...bulk, requester } as unknown as OwnJob]
    const work = { listUnfinished: async (_: string, filter: WorkFilter) => jobs.filter(filter) } as OwnWork

    const heldVmids: number[] = []
    for (const vmid of [100, 101, 102, 103]) {
      const payload = { ...facts.payload, vmid, kind: 'qemu', name: 'a' }
      const record = { ...removal, ...facts, values: { guest: 'a' }, seen: { vmids: [vmid] }, node: 'pve1', payload }
      if (await findEarlierJob(record as unknown as JobRecord, { catalogue, work })) heldVmids.push(vmid)
    }
    expect(heldVmids).toEqual(expected)
  }
})

test('only `vm set` and `ct set` rename a guest, and only if they are given a name', () => {
  const listRenaming = (...omitted: string[]) =>
    catalogue.entries
      .filter((entry) => {
        const names = Object.keys(entry.command.args.shape).filter((name) => !omitted.includes(name))
        const values = Object.fromEntries(names.map((name) => [name, 'a']))
        return describeLaterWork({ askedAt: 0, values }, entry).renamesGuest
      })
      .map(({ path }) => path)

  expect(listRenaming().sort()).toEqual(['ct set', 'vm set'])
  expect(listRenaming('name')).toEqual([])
})
