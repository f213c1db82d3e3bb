/**
 * Generates load for the proof scenarios that kill real processes or Redis while jobs are in progress. It creates VMs
 * through the chat, and then checks that each was requested, created and reported exactly once.
 */
import { type TestInstallation, until } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'

/**
 * The storages to spread the VMs over. Only four VMs are created on one storage at a time, and a scenario keeps up to
 * 15 creations in progress.
 */
const placements = ['', ...[1, 2, 3].map((n) => `node:pve${n} storage:local-lvm`)]

/** A set of `vm create` jobs. Each is typed in its own channel, which is named after the VM. */
export class Workload {
  readonly #installation: TestInstallation
  readonly #names: string[] = []
  /** The VM name from each write request that Proxmox has received. */
  readonly #received: string[] = []
  #answering = Promise.resolve()

  constructor(installation: TestInstallation) {
    this.#installation = installation
    installation.sim.cluster.intercept = async ({ method, params }, carryOut) => {
      if (method === 'GET') return carryOut()
      this.#received.push(String(params.name))
      const reply = await carryOut()
      await this.#answering
      return reply
    }
  }

  get size(): number {
    return this.#names.length
  }

  /** Makes Proxmox carry out changes but hold back the responses until the returned function is called. */
  holdAnswers(): () => void {
    let release = () => {}
    this.#answering = new Promise((resolve) => {
      release = resolve
    })
    return release
  }

  async order(chat: Chat, count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const name = `load${this.size}`
      this.#names.push(name)
      await chat.say(
        'operator',
        `vm create ${name} disk:1G memory:128M ${placements[this.size % placements.length]}`,
        name,
      )
    }
  }

  untilSent = () => until(() => this.#names.every((name) => this.#received.includes(name)), 'all changes to be sent')

  /**
   * Waits for all jobs to finish. Returns a failure for each that doesn't have exactly one request, VM and success
   * message.
   */
  async findFailures(chat: Chat): Promise<string[]> {
    const { guests } = this.#installation.sim.cluster.nodes[0]!.config
    const statesOf = async (name: string) =>
      (await chat.messages(name)).filter(({ author }) => author === 'quorum').map(({ message }) => message.state)
    const check = async (name: string) => {
      // Ignore a timeout here, because the checks below describe what is wrong.
      await until(async () => (await statesOf(name)).includes('ok'), name, 90_000).catch(() => {})
      const requests = this.#received.filter((received) => received === name).length
      const vms = [...guests.values()].filter(({ keys }) => keys.name === name).length
      const cards = (await statesOf(name)).join()
      return requests === 1 && vms === 1 && cards === 'ok'
        ? []
        : [`${name}: ${requests} requests, ${vms} VMs, cards: ${cards}`]
    }
    return (await Promise.all(this.#names.map(check))).flat()
  }
}
