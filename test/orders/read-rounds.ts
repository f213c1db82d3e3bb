/**
 * Counts for how many answers of Proxmox a line waits one after the other, without measuring time.
 *
 * The simulator holds every request until the client has nothing more to ask, and then answers them all. Each such wave is a
 * round. Client and simulator talk through pipes in one process, so a busy machine counts the same.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { openQuorumCheckedReaders } from '../../src/app/clusters.ts'
import type { Config } from '../../src/config.ts'
import type { CommandHarness } from '../commands/fixtures/harness.ts'
import { createPipedNodes } from '../simulator/piped-nodes.ts'

/** An answer leads to the next request within a few turns of the event loop. */
const quietTurns = 50

/** The requests of each round. `work` gets a new client with the bot's wrappers, so nothing is cached. */
export async function recordRounds(
  { sim, services }: CommandHarness,
  work: () => Promise<unknown>,
): Promise<string[][]> {
  const cluster = { name: 'main', endpoints: sim.endpoints, tokens: { read: sim.readToken }, tls: {} }
  const config = { clusters: [cluster] } as unknown as Config
  const readers = openQuorumCheckedReaders({ config, nodes: new Map([['main', createPipedNodes(sim)]]) })
  const getUsualReader = services.clusters.get
  services.clusters.get = readers.get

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
    services.clusters.get = getUsualReader
  }
}
