/**
 * Counts a command's sequential round trips to Proxmox without measuring time.
 *
 * The simulator holds every request until the client has stopped sending new ones, and then responds to all of them.
 * Each such wave is one round, so five parallel requests followed by one that depends on them count as two. The client
 * and simulator communicate through pipes in one process, so the count is the same on a busy machine.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { openQuorumCheckedReaders } from '../../src/app/clusters.ts'
import type { Config } from '../../src/config.ts'
import type { CommandHarness } from '../commands/fixtures/harness.ts'
import { setReader } from '../commands/fixtures/readers.ts'
import { createPipedNodes } from '../simulator/piped-nodes.ts'

/**
 * How many event loop turns without a new request end a round. A response leads to the next request within a few turns.
 */
const quietTurns = 50

/**
 * Runs `work` and returns the requests of each round. It gets a new client with the bot's wrappers, so nothing is
 * cached.
 */
export async function recordRounds(
  { sim, services }: CommandHarness,
  work: () => Promise<unknown>,
): Promise<string[][]> {
  const cluster = { name: 'main', endpoints: sim.endpoints, tokens: { read: sim.readToken }, tls: {} }
  const config = { clusters: [cluster] } as unknown as Config
  const readers = openQuorumCheckedReaders({ config, nodes: new Map([['main', createPipedNodes(sim)]]) })
  const usualClusters = services.clusters
  setReader(services, readers.get)

  const held: { request: string; release(): void }[] = []
  sim.cluster.intercept = async ({ path, params }, carryOut) => {
    const query = new URLSearchParams(params as Record<string, string>).toString()
    await new Promise<void>((release) => held.push({ request: query ? `${path}?${query}` : path, release }))
    return carryOut()
  }

  let isDone = false
  const rounds: string[][] = []
  async function answerInWaves(): Promise<void> {
    while (!isDone) {
      const heldBefore = held.length
      for (let turn = 0; turn < quietTurns; turn++) await nextTurn()
      if (isDone || held.length === 0 || held.length > heldBefore) continue

      rounds.push(held.map(({ request }) => request))
      for (const { release } of held.splice(0)) release()
    }
  }

  const answering = answerInWaves()
  try {
    await work()
    return rounds
  } finally {
    isDone = true
    await answering
    for (const { release } of held) release()
    delete sim.cluster.intercept
    services.clusters = usualClusters
  }
}
