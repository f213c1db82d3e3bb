/** Three nodes with Ceph and twelve guests, and a witness of what really happens to them. */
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

/** The storage `vms` is on Ceph. Each order has guests on several nodes. */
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

/** After this time HA has a master, all LRMs are active, and its services are `started`. */
const haSettleSeconds = 60

export interface GuestEvent {
  name: string
  node: string
  change: GuestChange
  /** On the clock of the simulator. */
  atSeconds: number
}

/** What must be the same before a shutdown and after the start. */
export interface SiteState {
  nodesOn: string[]
  /** The node of each guest that runs, by the guest's name. */
  running: Record<string, string>
  /** By the id of the resource. */
  ha: Record<string, { requested: string; state: string | undefined }>
  armedState: 'armed' | 'disarming' | 'disarmed'
  cephFlags: string[]
}

export class TwelveGuests {
  /** Every start and end of a guest, oldest first. */
  readonly history: GuestEvent[] = []
  /** The nodes that their watchdog has reset, once for each reset. */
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

  /** Fills a simulator of the scenario `cluster`. `cephFlag` is a flag that a person has set. */
  static async addTo(cluster: SimCluster, { cephFlag }: { cephFlag?: string } = {}): Promise<TwelveGuests> {
    cluster.proxyAwaitsQuorum = true
    for (const [index, node] of cluster.nodes.entries()) node.wakeonlan = `bc:24:11:00:00:0${index + 1}`

    const ceph = addCeph(cluster)
    if (cephFlag !== undefined) ceph.flags.add(cephFlag)
    for (const guest of guests) addGuest(cluster, { ...guest, keys: buildKeys(guest) })

    await cluster.clock.advance(haSettleSeconds)
    return new TwelveGuests(cluster)
  }

  /** Adds HA guests to one node. They have the VMIDs from 200, and no start order. */
  async crowd(node: string, { count, shutdownSeconds }: { count: number; shutdownSeconds: number }): Promise<void> {
    for (let vmid = 200; vmid < 200 + count; vmid++) {
      const guest = addGuest(this.#cluster, { vmid, name: `ha${vmid}`, node, state: 'ha', keys: { memory: '64' } })
      findProcess(this.#cluster, guest)!.shutdownSeconds = shutdownSeconds
    }
    await this.#cluster.clock.advance(haSettleSeconds)
  }

  /** The VM keeps its process and executes nothing. */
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

  /** The guests that ended without having shut down: by force, after a time limit, or together with their node. */
  listKilled(): string[] {
    return this.listNames('killed', 'lost-with-node')
  }

  /** The guests that had one of these changes, in the order of the changes. */
  listNames(...changes: GuestChange[]): string[] {
    return this.history.filter(({ change }) => changes.includes(change)).map(({ name }) => name)
  }

  /** The running guest does not react to a shutdown. After its next start it does again. */
  ignoreShutdown(name: string): void {
    const { vmid } = guests.find((guest) => guest.name === name)!
    const process = findProcess(this.#cluster, this.#cluster.nodes[0]!.config.guests.get(vmid)!)!
    process.shutdownSeconds = undefined
  }

  /** Once the node is off, nothing switches it on until `repair`. */
  keepOff(node: string): void {
    nodeByName(this.#cluster, node)!.staysOff = true
  }

  /** The node can be switched on again. */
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
