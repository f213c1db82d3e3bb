/** Shared setup for tests that run the health check against a simulated cluster. */

import { onTestFinished } from 'vitest'
import { checkInBackground } from '../../../src/features/health/background.ts'
import { listFindings } from '../../../src/features/health/report.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { readerOf } from '../../commands/fixtures/readers.ts'
import { makeHealthy } from './healthy-cluster.ts'

/** Opens a healthy simulated cluster, and returns helpers for checking it. It is closed when the test finishes. */
export async function open(options: SimOptions = {}) {
  const harness = await CommandHarness.open({ speed: 0, ...options })
  onTestFinished(() => harness.close())
  const { services } = harness
  const sim = harness.sim.cluster
  // The clock is stopped, so skip the delays that would otherwise be waited out in real time.
  sim.clock.pause = async () => {}
  makeHealthy(sim)
  const report = async () => (await services.health.report('main'))!
  const health = async (line = 'health') => {
    await sim.clock.advance(40)
    return harness.say(line)
  }
  /** Runs the background checks once, and returns the health messages (keys `h-…`) that they posted. */
  const round = async (wait = async () => {}) => {
    await sim.clock.advance(40)
    const existingKeys = new Set(harness.outbox.cards.keys())
    const channels = [{ target: 'web:general', language: 'en', tz: 'UTC' } as const]
    await checkInBackground(services, {
      cluster: 'main',
      proxmox: readerOf(services),
      channels,
      signal: new AbortController().signal,
      wait,
    })
    return [...harness.outbox.cards.values()].filter(({ key }) => key.startsWith('h-') && !existingKeys.has(key))
  }
  const kinds = async () => listFindings(await report()).map(({ kind }) => kind.id)
  return { harness, services, sim, health, round, report, kinds }
}
