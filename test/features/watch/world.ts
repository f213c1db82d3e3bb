/**
 * Replays recorded HA scenarios against the simulator's HA engine (src/simulator/ha), so that tests can compare its
 * behavior with the recordings.
 *
 * This file recreates the environment of those recordings: a few nodes with a shared clock. Time moves in rounds of 20
 * seconds. In each round, both HA daemons of each node, the cluster resource manager (CRM) and the local resource
 * manager (LRM, or "agent"), get one turn that takes a second.
 */
import { type Crm, createCrm } from '../../../src/simulator/ha/crm.ts'
import type { GuestAction, HaEnvironment, ShutdownPolicy } from '../../../src/simulator/ha/environment.ts'
import { createLocks } from '../../../src/simulator/ha/locks.ts'
import { createLrm, type ExitReason, type Lrm } from '../../../src/simulator/ha/lrm.ts'
import type { HaConfig } from '../../../src/simulator/model/ha.ts'

const ROUND_SECONDS = 20
const WATCHDOG_TIMEOUT_SECONDS = 60

interface WorldNode {
  name: string
  on: boolean
  connected: boolean
  crm?: Crm
  lrm?: Lrm
  /** When each daemon last updated the watchdog. */
  watchdog: Map<string, number>
  /** The node's copy of /etc/pve/ha from when it was disconnected and lost quorum. */
  frozen?: HaConfig
  /** Set while the node is shutting down or rebooting. */
  goesDown?: 'shutdown' | 'reboot'
  /** Whether the LRM has exited for a shutdown. The node then powers off in the next round. */
  left: boolean
}

export interface WorldGuest {
  node: string
  running: boolean
  lock?: string
  /** The nodes on which the guest always fails to start. */
  brokenOn?: string[]
}

/** An action in a scenario, such as `power node1 off`, and its time `t` in seconds. */
export interface Command {
  t: number
  words: string[]
}

/** The initial state of a scenario. */
export interface Start {
  /** Maps each node's name to whether it is on from the beginning. Its daemons don't run until a `power` command. */
  nodes: Map<string, boolean>
  config: HaConfig
  guests: Map<string, WorldGuest>
  shutdownPolicy: ShutdownPolicy
  /** If set, a node that reboots stays off until a command powers it on. */
  hasSlowBoot?: true
}

export class World {
  now = 0
  readonly config: HaConfig
  private readonly nodes: WorldNode[]
  private readonly guests: Map<string, WorldGuest>
  private readonly locks = createLocks()
  private readonly policy: ShutdownPolicy
  private readonly hasSlowBoot: boolean
  private nextRoundAt = 0
  /** How many times in a row an action has failed on purpose, keyed by guest and action, such as `fa:110 start`. */
  private readonly failures = new Map<string, number>()
  private uids = 0

  constructor(start: Start) {
    this.config = start.config
    this.guests = start.guests
    this.policy = start.shutdownPolicy
    this.hasSlowBoot = start.hasSlowBoot ?? false
    this.nodes = [...start.nodes].map(([name, on]) => ({ name, on, connected: true, watchdog: new Map(), left: false }))
  }

  isOn(name: string): boolean {
    return this.nodes.some((node) => node.name === name && node.on)
  }

  /** Runs the scenario until `end`, continuing from the previous call. Calls `onStep` after each command and turn. */
  async play(commands: Command[], end: number, onStep: () => void = () => {}) {
    for (; this.nextRoundAt <= end; this.nextRoundAt += ROUND_SECONDS) {
      const start = this.nextRoundAt
      this.now = start
      for (const { words } of commands.filter(({ t }) => t >= start && t < start + ROUND_SECONDS)) {
        this.obey(words)
        onStep()
      }
      for (const node of this.nodes) await this.turn(node, onStep)
    }
  }

  /** Gives each of the node's daemons its turn. After each turn, powers off the nodes whose watchdog has expired. */
  private async turn(node: WorldNode, onStep: () => void) {
    if (node.left) this.finishShutdown(node)
    for (const daemon of [node.crm, node.lrm]) {
      if (!daemon || !node.on) continue
      if ((await this.round(node, daemon)) === false) this.leftBy(node)
      onStep()
      this.now += 1
      for (const other of this.nodes) if (this.isOver(other)) this.powerOff(other)
    }
  }

  /**
   * Runs one round of a daemon, and returns `false` if it has exited. In the recordings, an LRM waits for its workers
   * within its turn, so one that is shutting down gets a second round once they are done.
   */
  private async round(node: WorldNode, daemon: Crm | Lrm) {
    const isStillRunning = daemon.round()
    await new Promise((resolve) => setImmediate(resolve))
    return daemon === node.lrm && node.goesDown !== undefined && isStillRunning !== false
      ? node.lrm.round()
      : isStillRunning
  }

  /** Handles the exit of a node's LRM: restarts it, unless the node is going down. */
  private leftBy(node: WorldNode) {
    delete node.lrm
    if (node.goesDown === undefined) node.lrm = createLrm(this.environment(node))
    else {
      node.crm?.stop()
      delete node.crm
      node.left = true
    }
  }

  private finishShutdown(node: WorldNode) {
    const { goesDown } = node
    this.powerOff(node)
    if (goesDown === 'reboot' && !this.hasSlowBoot) this.powerOn(node)
  }

  /** Returns whether the node's watchdog has expired. */
  private isOver(node: WorldNode) {
    return node.on && [...node.watchdog.values()].some((at) => this.now - at > WATCHDOG_TIMEOUT_SECONDS)
  }

  private powerOn(node: WorldNode) {
    if (node.crm) return
    node.on = true
    node.connected = true
    node.crm = createCrm(this.environment(node))
    node.lrm = createLrm(this.environment(node))
  }

  private powerOff(node: WorldNode) {
    node.on = false
    delete node.crm
    delete node.lrm
    delete node.frozen
    delete node.goesDown
    node.left = false
    node.watchdog.clear()
    for (const guest of this.guests.values()) if (guest.node === node.name) guest.running = false
  }

  /** Executes one scenario command, such as `network node2 off` or `service vm:101 migrate node3`. */
  obey([what = '', name = '', ...rest]: string[]) {
    const node = this.nodes.find((candidate) => candidate.name === name)
    if (what === 'service') return this.service(name, rest)
    if (!node) throw new Error(`no node ${name}`)
    if (what === 'power') return rest[0] === 'on' ? this.powerOn(node) : this.powerOff(node)
    if (what === 'network') return this.connect(node, rest[0] === 'on')
    if (what === 'shutdown' || what === 'reboot') return this.leave(node, what)
    if (what === 'restart-lrm') return this.leave(node, 'restart')
    if (what === 'crm' && rest[0] === 'stop') {
      node.crm?.stop()
      delete node.crm
      return
    }
    // Queue any other command for the CRM. If it has no arguments, it applies to the named node.
    if (what === 'crm')
      return void this.config.commands.push([rest[0], ...(rest[1] ? rest.slice(1) : [name])].join(' '))
    if (what === 'pve-manager-version' || what === 'cfs') return
    throw new Error(`unknown command ${what}`)
  }

  /** Tells the node's LRM to exit. */
  private leave(node: WorldNode, how: ExitReason) {
    if (how !== 'restart') node.goesDown = how
    node.lrm?.leave(how)
  }

  private connect(node: WorldNode, connected: boolean) {
    node.connected = connected
    if (connected) delete node.frozen
    else node.frozen = structuredClone(this.config)
  }

  private service(sid: string, [verb = '', argument = '', state = '']: string[]) {
    const resource = this.config.resources.get(sid)
    if (verb === 'delete') return void this.config.resources.delete(sid)
    if (verb === 'add') {
      this.guests.set(sid, { node: argument, running: false })
      return void this.config.resources.set(sid, { sid, type: 'vm', keys: { state } })
    }
    if (verb === 'manual-migrate') {
      const guest = this.guests.get(sid)
      if (guest) Object.assign(guest, { node: argument, running: false })
      return
    }
    if (verb === 'migrate' || verb === 'relocate' || verb === 'stop') {
      return void this.config.commands.push(`${verb} ${sid} ${argument}`)
    }
    if (resource) resource.keys.state = verb
  }

  private inTouch(node: WorldNode) {
    return node.on && node.connected
  }

  private quorate(node: WorldNode) {
    const present = this.nodes.filter((other) => this.inTouch(other)).length
    return this.inTouch(node) && present > this.nodes.length / 2
  }

  /** Builds the interface through which a node's daemons see and change this world. */
  private environment(node: WorldNode): HaEnvironment {
    const takeLock = (name: string) => this.quorate(node) && this.locks.take(name, node.name, this.now)
    const findGuest = (sid: string) => this.guests.get(sid)
    return {
      node: node.name,
      now: () => this.now,
      config: () => node.frozen ?? this.config,
      settings: () => ({ shutdownPolicy: this.policy, rebalanceOnStart: false }),
      quorate: () => this.quorate(node),
      members: () => new Map(this.nodes.map((other) => [other.name, this.inTouch(other)])),
      takeManagerLock: () => takeLock('manager'),
      releaseManagerLock: () => this.locks.release('manager', node.name),
      takeAgentLock: (name) => takeLock(name),
      releaseAgentLock: () => this.locks.release(node.name, node.name),
      touchWatchdog: (daemon) => void node.watchdog.set(daemon, this.now),
      closeWatchdog: (daemon) => void node.watchdog.delete(daemon),
      guest(sid) {
        const guest = findGuest(sid)
        if (!guest) return undefined
        const { lock } = guest
        const type = sid.startsWith('vm:') ? 'qemu' : 'lxc'
        return { node: guest.node, type, ...(lock === undefined ? {} : { lock }) }
      },
      steal: (sid, target) => void Object.assign(findGuest(sid) ?? {}, { node: target, running: false }),
      unlock: (sid) => void delete findGuest(sid)?.lock,
      runningGuests: () =>
        new Map([...this.guests].filter(([, guest]) => guest.running).map(([sid, guest]) => [sid, guest.node])),
      isRunning: (sid) => findGuest(sid)?.node === node.name && findGuest(sid)?.running === true,
      act: async (sid, action) => this.act(sid, action),
      notify: () => {},
      log: () => {},
      uid: () => String(++this.uids),
    }
  }

  /** Starts, stops or migrates a guest, and returns whether that succeeded. */
  private act(sid: string, action: GuestAction): boolean {
    const guest = this.guests.get(sid)
    if (!guest || guest.lock !== undefined || this.fails(sid, action)) return false
    if (action.do === 'start' && guest.brokenOn?.includes(guest.node)) return false
    if (action.do === 'migrate') guest.node = action.target
    guest.running = action.do === 'start'
    return true
  }

  /**
   * Returns whether an action should fail on purpose. That only happens to guests of the made-up type `fa`, whose IDs
   * encode their behavior. By position, the digits mean:
   * - 2nd: how many starts fail before one succeeds
   * - 3rd: how many migrations fail before one succeeds
   * - 4th: whether stopping fails
   * - 6th, if present: the number of the only node on which these failures happen
   *
   * For example, `fa:120` fails to start twice.
   */
  private fails(sid: string, action: GuestAction): boolean {
    if (!sid.startsWith('fa:')) return false
    const [starts = 0, moves = 0, stops = 0, _, onlyNode] = [...sid.slice('fa:'.length + 1)].map(Number)
    if (onlyNode !== undefined && this.guests.get(sid)?.node !== `node${onlyNode}`) return false
    if (action.do === 'stop') return stops > 0
    const key = `${sid} ${action.do}`
    const failed = this.failures.get(key) ?? 0
    const fails = failed < (action.do === 'start' ? starts : moves)
    this.failures.set(key, fails ? failed + 1 : 0)
    return fails
  }
}
