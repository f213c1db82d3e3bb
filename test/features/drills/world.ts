import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { hostname } from 'node:os'
import { expect } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { type ownAddresses, TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat, Listed } from '../../fixtures/web-chat.ts'
import { Caller } from '../../simulator/calls.ts'

/**
 * A simulated cluster with VM 100 (Win11) on pve1, managed by HA in the rule grupoHA, its disk on shared storage. pve1 has a
 * power device, pve2 a Wake-on-LAN address, and the lab can power on pve3.
 */
export class DrillWorld {
  readonly installation: TestInstallation
  readonly more: object
  /** What the power device was told. `isDeaf`: it powers nothing on. `isBroken`: it obeys, but returns an error. */
  readonly device = { isDeaf: false, isBroken: false, told: [] as string[] }
  chat!: Chat
  readonly #server: Server

  private constructor(installation: TestInstallation, server: Server, more: object) {
    this.installation = installation
    this.#server = server
    this.more = more
  }

  /** @param addresses of the nodes; then the configuration names only the first node */
  static async start(options: object = {}, addresses?: ReturnType<typeof ownAddresses>): Promise<DrillWorld> {
    const installation = await TestInstallation.start({ seed: 7, speed: 0, ...addresses })
    const { clock, nodes } = installation.sim.cluster
    const made = await new Caller(installation.sim).begin('POST', '/nodes/pve1/qemu', {
      vmid: 100,
      name: 'Win11',
      scsi0: 'Storage:8',
      agent: 1,
    })
    await clock.advance(22)
    expect(made.exitstatus).toBe('OK')
    const { ha } = nodes[0]!.config
    ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { state: 'started' } })
    const keys = { resources: 'vm:100', nodes: 'pve1:3,pve2:2,pve3:1' }
    ha.rules.set('grupoHA', { rule: 'grupoHA', type: 'node-affinity', order: 1, keys })
    await clock.advance(60)
    installation.isLab = true
    const wakeonlan = '02:00:00:00:00:02'
    Object.assign(nodes[1]!, { wakeonlan })
    const server = createServer()
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const device = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const tokens = { read: installation.sim.readToken, act: installation.sim.token }
    const tls = { ca: `${installation.folder}/ca.pem` }
    const endpoints = addresses ? installation.sim.endpoints.slice(0, 1) : installation.sim.endpoints
    const more = {
      clusters: [{ name: 'main', endpoints, tokens, tls, poll: '250ms' }],
      power: { pve1: { webhook: `${device}/pve1` }, pve2: { mac: wakeonlan } },
      // A probe that never answers. It names this machine, so that no other host is contacted.
      probes: { 'vm:106': { tcp: `${hostname()}:9` } },
      channels: [{ cluster: 'main', post: ['web:ops'] }],
      ...options,
    }
    const world = new DrillWorld(installation, server, more)
    server.on('request', (request, response) => {
      const name = request.url!.slice(1)
      let body = ''
      request.on('data', (part) => {
        body += part
      })
      request.on('end', () => {
        world.device.told.push(`${name} ${body}`)
        if (world.device.isDeaf && body.includes('on')) return void response.writeHead(500).end()
        const headers = { 'content-type': 'application/json' }
        fetch(`${installation.sim.control}/api/lab/nodes/${name}`, { method: 'POST', headers, body }).then(
          ({ status }) => response.writeHead(world.device.isBroken ? 500 : status).end(),
          () => response.writeHead(502).end(),
        )
      })
    })
    return world
  }

  async close(): Promise<void> {
    await this.installation?.close()
    this.#server?.close()
  }

  node(name: string) {
    return this.installation.sim.cluster.nodes.find((one) => one.name === name)!
  }

  /** Types a line, confirms it and has another person approve it. Returns its card. */
  async orderDrill(line: string, language?: string): Promise<string> {
    const card = await this.#ask(line, language)
    await this.agree(card)
    return card
  }

  /** Types a line and confirms it. Returns its card, which then waits for an approval. */
  async confirmDrill(line: string): Promise<string> {
    const card = await this.#ask(line)
    await this.agree(card, (message) => hasAction(message, 'approve'))
    return card
  }

  async #ask(line: string, language?: string): Promise<string> {
    const typed = await this.chat.say('operator', line, 'ops', language)
    // The newest waiting card may be another one, such as a late request to approve the previous drill.
    const cardId = `c-${this.installation.recordCrypto.name(typed)}`
    const asked = await this.chat.card(
      ({ state }, { id }) => id === cardId && (state === 'waiting' || state === 'refused'),
      line,
      'ops',
    )
    expect(asked.message.error).toBeUndefined()
    return asked.id
  }

  /** Confirms and approves what a card asks, by default until its job has begun. */
  async agree(card: string, isReached = hasBegun): Promise<void> {
    let clicked = 0
    await until(async () => {
      const { message, revision } = (await this.chat.messages('ops')).find(({ id }) => id === card)!
      if (isReached(message)) return true
      // An incident that opens meanwhile, even after the approval, changes the plan: people are asked again.
      const open = [['confirm', 'operator'] as const, ['approve', 'admin'] as const].find(([one]) =>
        hasAction(message, one),
      )
      if (open && revision > clicked) {
        clicked = revision
        await this.chat.click(open[1], card, open[0])
      }
      return false
    }, 'the decisions on the drill')
  }

  /** Jumps ahead on the cluster's clock until something has happened. A running clock would make HA's rounds late on a busy machine. */
  async advanceUntil(hasHappened: () => boolean, what: string): Promise<void> {
    const { clock } = this.installation.sim.cluster
    const { speed } = clock
    clock.setSpeed(0)
    for (let i = 0; i < 120 && !hasHappened(); i++) await clock.advance(10)
    expect(hasHappened(), what).toBe(true)
    clock.setSpeed(speed)
  }

  /** Starts a VM on pve1 that HA does not manage, with a local disk. */
  async startGuestWithoutHa(vmid: number, name: string): Promise<void> {
    const { config, processes } = this.node('pve1')
    const { clock } = this.installation.sim.cluster
    const caller = new Caller(this.installation.sim)
    await caller.begin('POST', '/nodes/pve1/qemu', { vmid, name, scsi0: 'local-lvm:1' })
    const { speed } = clock
    clock.setSpeed(0)
    for (let i = 0; i < 30 && config.guests.get(vmid)?.lock !== undefined; i++) await clock.advance(2)
    await clock.advance(20)
    await caller.begin('POST', `/nodes/pve1/qemu/${vmid}/status/start`, {})
    await clock.advance(20)
    clock.setSpeed(speed)
    expect(processes.has(vmid)).toBe(true)
  }

  /** Stops and deletes a VM of pve1, if it exists. One that vanished without a task would keep its incident open. */
  async removeGuest(vmid: number): Promise<void> {
    if (!this.node('pve1').config.guests.has(vmid)) return

    await this.#runTask('POST', `/nodes/pve1/qemu/${vmid}/status/stop`)
    await this.#runTask('DELETE', `/nodes/pve1/qemu/${vmid}`)
  }

  async #runTask(method: string, path: string): Promise<void> {
    const task = await new Caller(this.installation.sim).begin(method, path)
    await this.advanceUntil(() => task.endtime !== undefined, `the end of ${task.type}`)
    expect(task.exitstatus).toBe('OK')
  }

  /** Types a line that is answered without a job. */
  async answerTo(
    line: string,
    fits: (message: Message) => boolean,
    user = 'operator',
    language?: string,
  ): Promise<Message> {
    const answerId = await this.chat.ask(user, line, 'ops', language)
    return (await this.chat.card((message, { id }) => id === answerId && fits(message), line, 'ops')).message
  }

  /** Waits for the end of the job on a card. */
  async endOf(card: string): Promise<Listed> {
    const isEnd = ({ state, job }: Message, { id }: Listed) =>
      id === card && job !== undefined && /^(ok|warning|failed)$/.test(state)
    return this.chat.card(isEnd, 'the end', 'ops', 100_000)
  }

  /** The lines in the thread of a card. */
  async thread(card: string): Promise<Message[]> {
    return (await this.chat.messages('ops')).filter(({ threadId }) => threadId === card).map(({ message }) => message)
  }

  /** Records from now on where VM 100 runs, according to the simulator. Times are seconds on its clock. */
  trackGuest() {
    const { clock, nodes } = this.installation.sim.cluster
    const moments: { at: number; node: string | undefined }[] = []
    const look = () => {
      const node = nodes.find(({ processes }) => processes.has(100))?.name
      if (moments.at(-1)?.node !== node || moments.length === 0) moments.push({ at: clock.now(), node })
      clock.after(0.5, look)
    }
    look()
    return moments
  }

  /** Until every node has booted, VM 100 is back, and the HA service of pve1 works: after a boot that takes two minutes. */
  async waitUntilHealthy(): Promise<void> {
    const { nodes } = this.installation.sim.cluster
    const { ha } = nodes[1]!.config
    const isDone = () => {
      const isBack =
        nodes.every(({ power, member, bootAwaits }) => power === 'on' && member && !bootAwaits) &&
        nodes[0]!.processes.has(100)
      const service = ha.manager.service_status?.['vm:100']
      return isBack && ha.lrm.get('pve1')?.state === 'active' && service?.state === 'started' && service.running === 1
    }
    await this.advanceUntil(isDone, 'a healthy cluster')
  }
}

const hasBegun = ({ job, state }: Message) => job !== undefined && state !== 'queued'

export const hasAction = (message: Message, action: string) => message.actions?.some(({ id }) => id === action) === true

/** Seconds from when the VM stopped until it ran on another node. */
export function actualDowntime(moments: ReturnType<DrillWorld['trackGuest']>): number {
  const down = moments.findIndex(({ node }) => node === undefined)
  return moments[down + 1]!.at - moments[down]!.at
}

const secondsIn = (text: string) =>
  [...text.matchAll(/(\d+) (min|s)/g)].reduce((all, [, n, unit]) => all + Number(n) * (unit === 's' ? 1 : 60), 0)

/** `1 min 19 s ± 2 s` → 79. */
export const secondsOf = (text: string) => secondsIn(text.split('±')[0]!)

/** By how many seconds a reported downtime (`1 min 19 s ± 2 s`) is wrong beyond its own uncertainty; 2 s are for rounding. */
export function errorBeyondUncertainty(text: string, moments: ReturnType<DrillWorld['trackGuest']>): number {
  const [measured, uncertainty] = text.split('±').map(secondsIn)
  return Math.max(0, Math.abs(measured! - actualDowntime(moments)) - uncertainty! - 2)
}
