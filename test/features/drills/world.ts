/**
 * The test environment for drills. In a drill, Quorum makes a node fail on purpose and measures how long HA takes to
 * recover its guests. `DrillWorld` sets up a simulated cluster for this, types and approves the chat commands, and
 * records what really happened, so that tests can compare it with the drill's report.
 */
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { hostname } from 'node:os'
import { expect } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { type ownAddresses, TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat, Listed } from '../../fixtures/web-chat.ts'
import { Caller } from '../../simulator/calls.ts'

/**
 * A simulated cluster with VM 100 (Win11) on pve1. The VM has its disk on shared storage and is managed by HA under the
 * rule `grupoHA`.
 *
 * Each node is powered on in a different way: pve1 by a fake power device (a webhook), pve2 by Wake-on-LAN, and pve3
 * through the simulator's control API.
 */
export class DrillWorld {
  readonly installation: TestInstallation
  /** The configuration to start the bot with. */
  readonly more: object
  /**
   * The state of the fake power device, which logs its requests in `told`. With `isDeaf`, it fails to power anything
   * on. With `isBroken`, it switches the power but responds with an error.
   */
  readonly device = { isDeaf: false, isBroken: false, told: [] as string[] }
  /** The test sets this after starting the bot. */
  chat!: Chat
  readonly #server: Server

  private constructor(installation: TestInstallation, server: Server, more: object) {
    this.installation = installation
    this.#server = server
    this.more = more
  }

  /**
   * Starts the simulator and the power device, but not the bot.
   * @param options Overrides for the bot's configuration.
   * @param addresses Separate IP addresses for the nodes. If given, the configuration only lists the first node.
   */
  static async start(options: object = {}, addresses?: ReturnType<typeof ownAddresses>): Promise<DrillWorld> {
    const installation = await TestInstallation.start({ seed: 7, speed: 0, ...addresses })
    const { clock, nodes } = installation.sim.cluster
    const createTask = await new Caller(installation.sim).begin('POST', '/nodes/pve1/qemu', {
      vmid: 100,
      name: 'Win11',
      scsi0: 'Storage:8',
      agent: 1,
    })
    await clock.advance(22)
    expect(createTask.exitstatus).toBe('OK')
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
      // A probe that never gets a response. It points at this machine, so that no other host is contacted.
      probes: { 'vm:106': { tcp: `${hostname()}:9` } },
      channels: [{ cluster: 'main', post: ['web:ops'] }],
      ...options,
    }
    const world = new DrillWorld(installation, server, more)
    // The power device forwards each request to the simulator's control API.
    server.on('request', (request, response) => {
      const name = request.url!.slice(1)
      let body = ''
      request.on('data', (part) => {
        body += part
      })
      request.on('end', () => {
        world.device.told.push(`${name} ${body}`)
        if (world.device.isDeaf && body.includes('on')) return void response.writeHead(500).end()
        const headers = { 'content-type': 'application/json', 'user-agent': request.headers['user-agent']! }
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
    return this.installation.sim.cluster.nodes.find((node) => node.name === name)!
  }

  /** Types a command, confirms it and has a second user approve it. Returns the ID of its chat message (card). */
  async orderDrill(line: string, language?: string): Promise<string> {
    const card = await this.#submit(line, language)
    await this.agree(card)
    return card
  }

  /** Types a command and confirms it. Returns the ID of its card, which is then waiting for approval. */
  async confirmDrill(line: string): Promise<string> {
    const card = await this.#submit(line)
    await this.agree(card, (message) => hasAction(message, 'approve'))
    return card
  }

  /** Types a command, asserts that the bot accepts it, and returns the ID of the card that asks for confirmation. */
  async #submit(line: string, language?: string): Promise<string> {
    const typedMessageId = await this.chat.say('operator', line, 'ops', language)
    // Derive the card's ID from the typed message. The newest waiting card may be a different one, such as a late
    // request to approve the previous drill.
    const cardId = `c-${this.installation.recordCrypto.name(typedMessageId)}`
    const prompt = await this.chat.card(
      ({ state }, { id }) => id === cardId && (state === 'waiting' || state === 'refused'),
      line,
      'ops',
    )
    expect(prompt.message.error).toBeUndefined()
    return prompt.id
  }

  /** Clicks "Confirm" and "Approve" on a card until `isReached` is true, by default until its job has started. */
  async agree(card: string, isReached = hasBegun): Promise<void> {
    let lastClickedRevision = 0
    await until(async () => {
      const { message, revision } = (await this.chat.messages('ops')).find(({ id }) => id === card)!
      if (isReached(message)) return true
      // We may have to click more than once. If an incident opens in the meantime, even after the approval, the plan
      // changes and the users are asked again.
      const pendingClick = [['confirm', 'operator'] as const, ['approve', 'admin'] as const].find(([action]) =>
        hasAction(message, action),
      )
      if (pendingClick && revision > lastClickedRevision) {
        lastClickedRevision = revision
        await this.chat.click(pendingClick[1], card, pendingClick[0])
      }
      return false
    }, 'the decisions on the drill')
  }

  /**
   * Advances the cluster's clock in steps until `hasHappened` is true, and fails after 20 simulated minutes. The clock
   * is paused in between, because a running clock would delay HA's rounds on a busy machine.
   */
  async advanceUntil(hasHappened: () => boolean, what: string): Promise<void> {
    const { clock } = this.installation.sim.cluster
    const { speed } = clock
    clock.setSpeed(0)
    for (let i = 0; i < 120 && !hasHappened(); i++) await clock.advance(10)
    expect(hasHappened(), what).toBe(true)
    clock.setSpeed(speed)
  }

  /** Waits until the job on a card has stored that it has caused its fault. `prefix` is that of the worker's keys. */
  async waitUntilFaultIsStored(prefix: string, card: string): Promise<void> {
    const { redis } = this.installation.openKeyspace(prefix)
    const key = `${prefix}:run:${card.replace(/^c-/, 'j-')}`
    await until(async () => (await redis.hexists(key, 'step:inject')) === 1, 'the fault to be stored')
  }

  /** Creates and starts a VM on pve1 that has a local disk and isn't managed by HA. */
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

  /**
   * Stops and deletes a VM on pve1, if it exists. This goes through the API, because a VM that vanished without a task
   * would keep its incident open.
   */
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

  /** Types a command that doesn't start a job, and waits until its reply satisfies `fits`. */
  async answerTo(
    line: string,
    fits: (message: Message) => boolean,
    user = 'operator',
    language?: string,
  ): Promise<Message> {
    const answerId = await this.chat.ask(user, line, 'ops', language)
    return (await this.chat.card((message, { id }) => id === answerId && fits(message), line, 'ops')).message
  }

  /** Waits for the job on a card to finish, and returns the card. */
  async endOf(card: string): Promise<Listed> {
    const isEnd = ({ state, job }: Message, { id }: Listed) =>
      id === card && job !== undefined && /^(ok|warning|failed)$/.test(state)
    return this.chat.card(isEnd, 'the end', 'ops', 100_000)
  }

  /** Returns the messages in a card's thread. */
  async thread(card: string): Promise<Message[]> {
    return (await this.chat.messages('ops')).filter(({ threadId }) => threadId === card).map(({ message }) => message)
  }

  /**
   * Starts recording which node really runs VM 100. The returned array gets an entry for each change, with the time in
   * seconds on the simulator's clock. `node` is `undefined` while the VM isn't running.
   */
  trackGuest() {
    const { clock, nodes } = this.installation.sim.cluster
    const moments: { at: number; node: string | undefined }[] = []
    const sample = () => {
      const node = nodes.find(({ processes }) => processes.has(100))?.name
      if (moments.at(-1)?.node !== node || moments.length === 0) moments.push({ at: clock.now(), node })
      clock.after(0.5, sample)
    }
    sample()
    return moments
  }

  /**
   * Waits until every node has booted, VM 100 is back on pve1, and HA is active there. After a boot, HA takes two
   * minutes to become active. It also waits for a working HA manager, which the cluster may lack after losing quorum.
   */
  async waitUntilHealthy(): Promise<void> {
    const { clock, nodes } = this.installation.sim.cluster
    const { ha } = nodes[1]!.config
    const isDone = () => {
      // A working manager writes its status every 10 seconds.
      const isManagerSilent = clock.now() - (ha.manager.timestamp ?? 0) > 15
      if (isManagerSilent) return false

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

/** Returns the seconds from when the VM stopped until it was running on another node. */
export function actualDowntime(moments: ReturnType<DrillWorld['trackGuest']>): number {
  const down = moments.findIndex(({ node }) => node === undefined)
  return moments[down + 1]!.at - moments[down]!.at
}

/** Adds up the minutes and seconds in a text such as `1 min 19 s`. */
const parseSeconds = (text: string) =>
  [...text.matchAll(/(\d+) (min|s)/g)].reduce((all, [, n, unit]) => all + Number(n) * (unit === 's' ? 1 : 60), 0)

/** Parses a reported duration and ignores its uncertainty. For example, `1 min 19 s ± 2 s` gives 79. */
export const secondsOf = (text: string) => parseSeconds(text.split('±')[0]!)

/**
 * Returns by how many seconds a reported downtime, such as `1 min 19 s ± 2 s`, is wrong beyond its stated uncertainty.
 * Allows another 2 seconds for rounding.
 */
export function errorBeyondUncertainty(text: string, moments: ReturnType<DrillWorld['trackGuest']>): number {
  const [measured, uncertainty] = text.split('±').map(parseSeconds)
  return Math.max(0, Math.abs(measured! - actualDowntime(moments)) - uncertainty! - 2)
}
