/**
 * Fills a simulated three-node cluster with Ceph and twelve guests, for tests of `cluster shutdown` and
 * `cluster start`. It also records what really happens to the guests, so that a test can check, for example, that none
 * was killed.
 */
import { addCeph } from '../../../src/simulator/ceph-scenario.ts'
import { setQmpStatus } from '../../../src/simulator/endpoints/qemu/qemu-process.ts'
import { type ConfigKeys, findProcess, type GuestChange } from '../../../src/simulator/model/guests.ts'
import { nodeByName, type SimCluster } from '../../../src/simulator/model/model.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'

interface SiteGuest {
  vmid: number
  name: string
  node: string
  kind: 'qemu' | 'lxc'
  storage: 'vms' | 'local-lvm'
  state: 'ha' | 'running' | 'stopped'
  onboot?: 1
  startup?: string
}

/** The storage `vms` is on Ceph. Each start order (`order=…`) has guests on several nodes. */
// biome-ignore format: one line for each guest
const guests: SiteGuest[] = [
  { vmid: 100, name: 'dns', node: 'pve1', kind: 'lxc', storage: 'local-lvm', state: 'running', onboot: 1, startup: 'order=1,up=5' },
  { vmid: 101, name: 'ldap', node: 'pve2', kind: 'qemu', storage: 'vms', state: 'ha', startup: 'order=1' },
  { vmid: 102, name: 'db', node: 'pve3', kind: 'qemu', storage: 'vms', state: 'ha', startup: 'order=2,up=10,down=40' },
  { vmid: 103, name: 'files', node: 'pve1', kind: 'qemu', storage: 'vms', state: 'running', onboot: 1, startup: 'order=2' },
  { vmid: 104, name: 'app', node: 'pve2', kind: 'qemu', storage: 'vms', state: 'running', startup: 'order=3,down=30' },
  { vmid: 105, name: 'web', node: 'pve1', kind: 'qemu', storage: 'vms', state: 'ha', onboot: 1, startup: 'order=3' },
  { vmid: 106, name: 'proxy', node: 'pve3', kind: 'lxc', storage: 'vms', state: 'ha', startup: 'order=3' },
  { vmid: 107, name: 'wiki', node: 'pve2', kind: 'lxc', storage: 'vms', state: 'running' },
  { vmid: 108, name: 'build', node: 'pve3', kind: 'qemu', storage: 'local-lvm', state: 'running' },
  { vmid: 109, name: 'metrics', node: 'pve3', kind: 'qemu', storage: 'local-lvm', state: 'running', onboot: 1 },
  { vmid: 110, name: 'old-crm', node: 'pve2', kind: 'qemu', storage: 'vms', state: 'stopped', onboot: 1 },
  { vmid: 111, name: 'scratch', node: 'pve1', kind: 'lxc', storage: 'local-lvm', state: 'stopped' },
]

/** How long it takes until HA has a master, all LRMs are active and all HA resources are `started`. */
const haSettleSeconds = 60

export interface GuestEvent {
  name: string
  node: string
  change: GuestChange
  /** The time on the simulator's clock. */
  atSeconds: number
}

/** The state that must be the same before a shutdown and after the following start. */
export interface SiteState {
  nodesOn: string[]
  /** Maps the name of each running guest to its node. */
  running: Record<string, string>
  /** The requested and actual state of each HA resource, by its ID. */
  ha: Record<string, { requested: string; state: string | undefined }>
  armedState: 'armed' | 'disarming' | 'disarmed'
  cephFlags: string[]
}

export class TwelveGuests {
  /** Every start and stop of a guest, oldest first. */
  readonly history: GuestEvent[] = []
  /** The nodes that were reset by their watchdog, with one entry per reset. */
  readonly resetNodes: string[] = []
  readonly #cluster: SimCluster

  private constructor(cluster: SimCluster) {
    this.#cluster = cluster
    cluster.listeners.add((event) => {
      if (event.kind === 'watchdog-reset') this.resetNodes.push(event.node.name)
      if (event.kind !== 'guest') return

      const keys = event.node.config.guests.get(event.vmid)?.keys
      const name = String(keys?.name ?? keys?.hostname ?? event.vmid)
      this.history.push({ name, node: event.node.name, change: event.change, atSeconds: cluster.clock.now() })
    })
  }

  /**
   * Adds Ceph and the guests to a simulator with the `cluster` scenario. `cephFlag` is a flag that an admin has set.
   */
  static async addTo(cluster: SimCluster, { cephFlag }: { cephFlag?: string } = {}): Promise<TwelveGuests> {
    cluster.proxyAwaitsQuorum = true
    for (const [index, node] of cluster.nodes.entries()) node.wakeonlan = `bc:24:11:00:00:0${index + 1}`

    const ceph = addCeph(cluster)
    if (cephFlag !== undefined) ceph.flags.add(cephFlag)
    for (const guest of guests) addGuest(cluster, { ...guest, keys: buildKeys(guest) })

    await cluster.clock.advance(haSettleSeconds)
    return new TwelveGuests(cluster)
  }

  /** Adds `count` HA guests to one node. Their VMIDs begin at 200, and they have no start order. */
  async crowd(node: string, { count, shutdownSeconds }: { count: number; shutdownSeconds: number }): Promise<void> {
    for (let vmid = 200; vmid < 200 + count; vmid++) {
      const guest = addGuest(this.#cluster, { vmid, name: `ha${vmid}`, node, state: 'ha', keys: { memory: '64' } })
      findProcess(this.#cluster, guest)!.shutdownSeconds = shutdownSeconds
    }
    await this.#cluster.clock.advance(haSettleSeconds)
  }

  /** Freezes a VM: it keeps its process but stops executing. */
  halt(name: string, status: 'paused' | 'suspended' | 'io-error'): void {
    const { vmid, node } = guests.find((guest) => guest.name === name)!
    setQmpStatus({ sim: this.#cluster, node: nodeByName(this.#cluster, node)! }, vmid, status)
  }

  describe(): SiteState {
    const { nodes } = this.#cluster
    const { ha, ceph, guests: configs } = nodes[0]!.config

    const running: SiteState['running'] = {}
    for (const guest of configs.values()) {
      if (findProcess(this.#cluster, guest)) running[String(guest.keys.name ?? guest.keys.hostname)] = guest.node
    }

    const services: SiteState['ha'] = {}
    for (const { sid, keys } of ha.resources.values()) {
      services[sid] = { requested: String(keys.state ?? 'started'), state: ha.manager.service_status?.[sid]?.state }
    }

    return {
      nodesOn: nodes.filter(({ power }) => power === 'on').map(({ name }) => name),
      running,
      ha: services,
      armedState: ha.manager.disarm?.state ?? 'armed',
      cephFlags: [...ceph!.flags].sort(),
    }
  }

  /** Returns the guests that stopped without a clean shutdown: by force, after a timeout, or along with their node. */
  listKilled(): string[] {
    return this.listNames('killed', 'lost-with-node')
  }

  /** Returns the names of the guests that had one of these changes, in chronological order. */
  listNames(...changes: GuestChange[]): string[] {
    return this.history.filter(({ change }) => changes.includes(change)).map(({ name }) => name)
  }

  /** Makes a running guest ignore shutdown requests until its next start. */
  ignoreShutdown(name: string): void {
    const { vmid } = guests.find((guest) => guest.name === name)!
    const process = findProcess(this.#cluster, this.#cluster.nodes[0]!.config.guests.get(vmid)!)!
    process.shutdownSeconds = undefined
  }

  /** Prevents the node from being powered on again until `repair` is called. */
  keepOff(node: string): void {
    nodeByName(this.#cluster, node)!.staysOff = true
  }

  /** Undoes `keepOff`. */
  repair(node: string): void {
    delete nodeByName(this.#cluster, node)!.staysOff
  }
}

function buildKeys({ vmid, kind, storage, onboot, startup }: SiteGuest): ConfigKeys {
  const diskKey = kind === 'lxc' ? 'rootfs' : 'scsi0'
  const keys: ConfigKeys = { [diskKey]: `${storage}:vm-${vmid}-disk-0,size=8G` }
  if (onboot !== undefined) keys.onboot = onboot
  if (startup !== undefined) keys.startup = startup
  return keys
}
