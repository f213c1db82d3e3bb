import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { startSim } from '../../../src/simulator/sim.ts'
import { until } from '../../until.ts'
import type { Chat, Shown } from './chats.ts'
import { LocalInstallation } from './local-installation.ts'

/** An installation in Slack or Discord. In each cluster db1 runs on pve2 without HA, and old1 is stopped on pve1. */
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

  failNode(cluster: string): void {
    const simulated = this.clusters.get(cluster)!.cluster
    cutPower(simulated, simulated.nodes[1]!)
  }

  /** The types of the tasks that Quorum has started in a cluster. */
  tasks(cluster: string): string[] {
    const all = this.clusters.get(cluster)!.cluster.nodes.flatMap(({ tasks }) => tasks)
    return all.filter(({ upid }) => upid.includes('quorum@')).map(({ upid }) => upid.split(':').slice(5, 7).join(' '))
  }

  /** Waits for the first new direct message that fits, after the person has done something. */
  async answerTo(user: string, act: () => Promise<unknown>, fits: RegExp): Promise<Shown> {
    const earlier = new Set(this.chat.direct(user).map(({ id }) => id))
    await act()
    return waitFor(() => this.chat.direct(user).filter(({ id }) => !earlier.has(id)), fits)
  }

  ask(user: string, line: string, fits: RegExp): Promise<Shown> {
    return this.answerTo(user, () => this.chat.type(user, line), fits)
  }
}

/** Waits for a message whose text, followed by the labels of its buttons in brackets, fits. */
export async function waitFor(list: () => Shown[], fits: RegExp): Promise<Shown> {
  const whole = ({ text, buttons }: Shown): string => `${text}\n${buttons.map((label) => `[${label}]`).join(' ')}`
  try {
    return await until(() => list().find((shown) => fits.test(whole(shown))), String(fits), 40_000)
  } catch (error) {
    throw new Error(`${(error as Error).message}; the messages are:\n${list().map(whole).join('\n---\n')}`)
  }
}
