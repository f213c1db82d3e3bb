import { setTimeout as sleep } from 'node:timers/promises'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import type { Figure } from './figures.ts'
import type { BenchInstallation } from './installation.ts'
import { openOrdering, orderOf } from './ordering.ts'
import { onRequests, type Seen } from './requests.ts'

const prefix = 'scheduled'
const jobCount = 1000
const windowMs = 30_000
const hourMs = 3600_000
const guest = { vmid: 700, kind: 'qemu', name: 'scheduled' } as const

/**
 * What jobs that wait for their time ask of Proxmox. A worker also watches its cluster, so requests are counted twice:
 * all of them beside those of an idle worker, and those about the guest of the jobs.
 */
export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const installation = await TestInstallation.start()
  bench.defer(() => installation.close())
  addGuest(installation.sim.cluster, { ...guest, node: 'pve2', state: 'stopped', keys: {} })

  let requests: Seen[] = []
  const stop = onRequests(installation.sim.endpoints, (request) => void requests.push(request))
  bench.defer(async () => stop())

  /** The requests of a worker from its start on, which is when it finds the jobs in Redis. */
  async function observeWorker(): Promise<Seen[]> {
    requests = []
    const worker = await installation.worker(prefix)
    await sleep(windowMs)
    await worker.stop()
    return requests
  }

  const ordering = await openOrdering(installation, prefix, bench)
  function schedule(id: string, dueAtMs: number): Promise<number> {
    const since = installation.sim.cluster.clock.now()
    const payload = { ...guest, action: 'start' }
    return ordering.order({ ...orderOf({ id, worker: 'guest-power', path: 'vm start', payload, since }), dueAtMs })
  }

  const idle = await observeWorker()
  bench.say(`scheduling ${jobCount} jobs`)
  for (let i = 0; i < jobCount; i++) await schedule(`j-later-${i}`, Date.now() + hourMs + i * 1000)
  const waiting = await observeWorker()

  // A job that is due shows that such requests would have been counted.
  requests = []
  await schedule('j-due', Date.now() + 1000)
  await installation.worker(prefix)
  await until(() => ordering.ended('j-due'), 'the job that is due')

  const addedCount = countAboutGuest(waiting) - countAboutGuest(idle)
  return [
    {
      name: 'scheduled-jobs',
      what: `Requests to Proxmox in a worker's first ${windowMs / 1000} s, while ${jobCount} jobs wait for their time`,
      unit: 'requests',
      samples: 1,
      measured: { "about the jobs' guest": countAboutGuest(waiting), all: waiting.length },
      floor: { "about the jobs' guest": countAboutGuest(idle), all: idle.length },
      target: 'no more about their guest than without the jobs',
      holds: addedCount <= 0 && countAboutGuest(requests) > 0,
      details: { 'about the guest once one job is due': countAboutGuest(requests) },
    },
  ]
}

const countAboutGuest = (requests: readonly Seen[]): number =>
  requests.filter(({ path }) => path.includes(`/qemu/${guest.vmid}/`)).length
