import { expect, test } from 'vitest'
import { type RecapContext, readSources } from '../../../src/features/recap/read-sources.ts'
import type { TaskFilter } from '../../../src/proxmox/calls/task.ts'
import type { Resources } from '../../../src/proxmox/port.ts'
import { ExamScenario, timeMs } from './sources.ts'

test('the nodes of a large cluster share a fixed number of tasks, and the time before them is unknown', async () => {
  const { sinceMs, nowMs } = new ExamScenario().sources
  const newest = new ExamScenario().task('07:00', 'qmstart 100')
  const nodes = Array.from({ length: 64 }, (_, i) => ({ name: `pve${i}`, status: 'online' }))

  const proxmox = {
    tasks: async (node: string, { limit = 0 }: TaskFilter) =>
      Array.from({ length: limit }, (_, i) => ({ ...newest, node, starttime: newest.starttime - i })),
  }
  const services = {
    trail: { since: async () => ({ records: [], completeSinceMs: 0, hasModifiedEntries: false }) },
    incidents: { list: async () => [] },
    health: { unwatched: async () => [] },
    ownTokens: async () => ({ all: [] }),
  }
  const context = { proxmox, services, cluster: 'main' } as unknown as RecapContext
  const resources = { nodes, guests: [] } as unknown as Resources

  const { tasks, gaps } = await readSources(context, { nowMs, clockOffsetMs: 0, resources }, sinceMs)
  expect(tasks).toHaveLength(16_000)
  expect(gaps).toEqual([{ kind: 'oldTasks', nodes: nodes.map(({ name }) => name), beforeMs: timeMs('06:55:51') }])
})
