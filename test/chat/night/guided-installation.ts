/** A test installation of Quorum on a fake Slack or Discord, with helpers to fail a node and to talk to the bot. */
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { startSim } from '../../../src/simulator/sim.ts'
import { until } from '../../until.ts'
import type { Chat, Shown } from './chats.ts'
import { LocalInstallation } from './local-installation.ts'

/** In each cluster that `setUp` adds, `db1` runs on pve2 without HA, and `old1` is stopped on pve1. */
export class GuidedInstallation extends LocalInstallation {
  readonly chat: Chat

  constructor(chat: Chat) {
    super(chat)
    this.chat = chat
  }

  async setUp(cluster: string): Promise<void> {
    const sim = await startSim({ port: 0, seed: 5, speed: 15 })
    addGuest(sim.cluster, { vmid: 102, name: 'db1', node: 'pve2', state: 'running', keys: {} })
    addGuest(sim.cluster, { vmid: 103, name: 'old1', node: 'pve1', state: 'stopped', keys: {} })
    sim.cluster.nodes[1]!.wakeonlan = 'bc:24:11:00:00:02'
    await this.addCluster(cluster, sim, this.chat.setupFlags)
  }

  /** Cuts the power of pve2. */
  failNode(cluster: string): void {
    const simulated = this.clusters.get(cluster)!.cluster
    cutPower(simulated, simulated.nodes[1]!)
  }

  /** Returns the type and target of each task that Quorum has started in a cluster, such as `qmstart 103`. */
  tasks(cluster: string): string[] {
    const all = this.clusters.get(cluster)!.cluster.nodes.flatMap(({ tasks }) => tasks)
    return all.filter(({ upid }) => upid.includes('quorum@')).map(({ upid }) => upid.split(':').slice(5, 7).join(' '))
  }

  /** Runs `act`, and waits for a new direct message to the user that matches `pattern`. */
  async answerTo(user: string, act: () => Promise<unknown>, pattern: RegExp): Promise<Shown> {
    const earlier = new Set(this.chat.direct(user).map(({ id }) => id))
    await act()
    return waitFor(() => this.chat.direct(user).filter(({ id }) => !earlier.has(id)), pattern)
  }

  ask(user: string, line: string, pattern: RegExp): Promise<Shown> {
    return this.answerTo(user, () => this.chat.type(user, line), pattern)
  }
}

/** Waits for a message that matches `pattern`. We match against its text followed by a line of `[button]` labels. */
export async function waitFor(list: () => Shown[], pattern: RegExp): Promise<Shown> {
  const toSearchText = ({ text, buttons }: Shown): string =>
    `${text}\n${buttons.map((label) => `[${label}]`).join(' ')}`
  try {
    return await until(() => list().find((shown) => pattern.test(toSearchText(shown))), String(pattern), 40_000)
  } catch (error) {
    throw new Error(`${(error as Error).message}; the messages are:\n${list().map(toSearchText).join('\n---\n')}`)
  }
}
