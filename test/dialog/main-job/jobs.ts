/**
 * Runs the jobs that a test conversation has enqueued, using the real workers on the simulated cluster.
 *
 * This extends `runJob` with the services that the bigger jobs need: root's login for joining a host, and the
 * simulator's power and network switches for an HA drill.
 */
import { openRoot } from '../../../src/app/worker/root.ts'
import type { Config } from '../../../src/config.ts'
import { CardStage } from '../../../src/core/cards/outbox.ts'
import type { Message } from '../../../src/core/message.ts'
import { Secret } from '../../../src/core/secret.ts'
import type { RunContext } from '../../../src/core/worker.ts'
import type { DrillServices } from '../../../src/features/drills/drills.ts'
import type { PowerDeviceServices } from '../../../src/features/power-devices/power-devices.ts'
import { createClusters } from '../../../src/proxmox/clusters.ts'
import type { RootAccess } from '../../../src/proxmox/port.ts'
import { cutNetwork, cutPower, healNetwork, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName, type SimEvent } from '../../../src/simulator/model/model.ts'
import { runJob } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness, Enqueued } from '../../commands/fixtures/harness.ts'
import { settleSeconds } from './sites.ts'

type Context = RunContext<unknown, never>

/**
 * How far the simulated clock advances between polls. Big steps keep drills fast, and their timings don't matter here.
 */
const pollSeconds = 15
const maxWaitSeconds = 3600

/** Runs a job to completion and marks its chat card as successful. Returns the nodes that went down while it ran. */
export async function finishJob(harness: CommandHarness, job: Enqueued): Promise<string[]> {
  const { clock, listeners } = harness.sim.cluster
  const downNodes = new Set<string>()
  const recordDownNode = ({ node }: SimEvent): void => {
    if (node.power !== 'on') downNodes.add(node.name)
  }

  listeners.add(recordDownNode)
  const { actions = [] } = await runJob(harness, job, harness.sim.root.password, createServices(harness))
  listeners.delete(recordDownNode)
  await clock.advance(settleSeconds)

  const card = harness.outbox.cards.get(job.card)!
  const message: Message = { ...card.message, state: 'ok', actions }
  await harness.outbox.put({ ...card, message, stage: CardStage.final })
  return [...downNodes]
}

function createServices(harness: CommandHarness): Partial<Context> {
  return {
    root: createRoot(harness),
    drills: createDrills(harness),
    powerDevices: createPowerDevices(harness),
    readStopRequest: async () => undefined,
    endExpectation: async () => {},
    postInThread: async () => {},
    async pollUntil(read, { timeoutMs }) {
      for (let secondsLeft = Math.min(timeoutMs / 1000, maxWaitSeconds); secondsLeft > 0; secondsLeft -= pollSeconds) {
        // Ignore errors in all but the last attempt, as the real job engine does.
        const value = await read().catch(() => undefined)
        if (value !== undefined) return value
        await harness.sim.cluster.clock.advance(pollSeconds)
      }
      return read()
    },
  }
}

function createRoot({ sim, hosts, reader }: CommandHarness): RootAccess {
  const password = new Secret(sim.root.password)
  const tls = { fingerprints: sim.fingerprints }
  const config = {
    clusters: [{ name: 'main', endpoints: sim.endpoints.slice(0, 1), tls, root: { password } }],
    hosts: hosts.map((host) => ({ ...host, password, tls })),
  }
  return openRoot(config as unknown as Config, new Map(), createClusters([reader]), 'main')
}

function createPowerDevices({ sim: { cluster }, powerDevices }: CommandHarness): PowerDeviceServices {
  const forJobs: Partial<PowerDeviceServices> = {
    switchPower: async (node, to) => void (to === 'on' ? powerOn : cutPower)(cluster, nodeByName(cluster, node)!),
    switchNetwork: async (node, to) =>
      void (to === 'up' ? healNetwork : cutNetwork)(cluster, nodeByName(cluster, node)!),
    testPower: async () => {},
  }
  return Object.assign(Object.create(powerDevices), forJobs)
}

function createDrills({ drills }: CommandHarness): DrillServices {
  const forJobs: Partial<DrillServices> = {
    polling: { intervalMs: 0, hasRealClock: false },
    tz: 'UTC',
    saveReport: async (report) => void drills.reports.unshift(report),
    nameOf: (identity) => identity,
    probe: async () => ({}),
    incidentsOf: async () => [],
    watcherSnapshot: async () => undefined,
    handledBy: async () => undefined,
    postEvent: async () => {},
    reportEvents: async () => {},
    noteHelpAsked: async () => {},
    restoreWithoutRedis: () => {},
  }
  return Object.assign(Object.create(drills), forJobs)
}
