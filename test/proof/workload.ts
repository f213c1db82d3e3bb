import { type TestInstallation, until } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'

/** Only four VMs are created on a storage at once, and a scenario holds up to 15 creations open. */
const places = ['', ...[1, 2, 3].map((n) => `node:pve${n} storage:local-lvm`)]

/** Jobs for real processes: each creates a VM, and has a channel of the VM's name. */
export class Workload {
  readonly #installation: TestInstallation
  readonly #names: string[] = []
  /** The name of the VM in each change that Proxmox has received. */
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

  /** Proxmox carries out changes but does not answer them, until the returned function is called. */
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
      await chat.say('operator', `vm create ${name} disk:1G memory:128M ${places[this.size % places.length]}`, name)
    }
  }

  untilSent = () => until(() => this.#names.every((name) => this.#received.includes(name)), 'all changes to be sent')

  /** Waits for the end of all jobs. Each must have one request, one VM and one card that says so. */
  async findFailures(chat: Chat): Promise<string[]> {
    const { guests } = this.#installation.sim.cluster.nodes[0]!.config
    const statesOf = async (name: string) =>
      (await chat.messages(name)).filter(({ author }) => author === 'quorum').map(({ message }) => message.state)
    const check = async (name: string) => {
      // What is wrong after the timeout is listed below.
      await until(async () => (await statesOf(name)).includes('ok'), name, 90_000).catch(() => {})
      const requests = this.#received.filter((one) => one === name).length
      const vms = [...guests.values()].filter(({ keys }) => keys.name === name).length
      const cards = (await statesOf(name)).join()
      return requests === 1 && vms === 1 && cards === 'ok'
        ? []
        : [`${name}: ${requests} requests, ${vms} VMs, cards: ${cards}`]
    }
    return (await Promise.all(this.#names.map(check))).flat()
  }
}
