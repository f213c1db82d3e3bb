/**
 * Builds a simulated cluster in which everything has a planted name.
 *
 * Quorum may repeat what a person has typed. So the sweep only types the names of the "baits", and every other name of
 * the cluster remains proof of a leak.
 */
import { GIB } from '../../../src/simulator/base/sizes.ts'
import { writeLog } from '../../../src/simulator/logs/journal.ts'
import type { ConfigKeys, GuestConfig } from '../../../src/simulator/model/guests.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import type { Volume } from '../../../src/simulator/model/storages.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { ARRAY, createScenarioSetup, NAS } from '../../../src/simulator/scenarios.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import { ownAddresses } from '../../fixtures/test-installation.ts'
import type { TestSimOptions } from '../../simulator/test-sim.ts'
import { type ClusterName, makeWord, type Owner, type Plants } from './plants.ts'

export interface PlantedGuest {
  vmid: number
  name: string
  tag: string
  address: string
  snapshot: string
  owner: Owner
}

/** The guests of a pool: a running VM under HA, a running container, a stopped VM and a template. */
export interface PlantedPool extends Record<'vm' | 'ct' | 'stopped' | 'template', PlantedGuest> {
  name: string
  haGroup: string
  backupJob: string
}

const daySeconds = 86_400

export class PlantedCluster {
  readonly name: ClusterName
  readonly nodes: string[]
  readonly host: string
  readonly diskStorage: string
  readonly fileStorage: string
  readonly bridge: string
  readonly iso: string
  /** The pool that the roles of `pooled` and `mixed` are limited to. */
  own!: PlantedPool
  hidden!: PlantedPool
  /** Another hidden pool, whose names are typed. Its `ct` is only typed by VMID, so its name stays a secret. */
  bait!: PlantedPool
  /** A running VM that is in no pool. */
  loose!: PlantedGuest
  /** A running VM in the pool `own`, which fails together with a hidden one. */
  failing!: PlantedGuest
  readonly #plants: Plants
  #guestCount = 0

  constructor(name: ClusterName, plants: Plants) {
    this.name = name
    this.#plants = plants

    const addShared = (what: string): string => this.#add(what, { isShared: true })
    this.nodes = [1, 2, 3].map((number) => addShared(`node ${number}`))
    this.diskStorage = addShared('disk storage')
    this.fileStorage = addShared('file storage')
    this.bridge = addShared('bridge')
    this.iso = `${addShared('ISO')}.iso`
    this.host = this.#add('spare host', {})
  }

  /** Returns the options that start this cluster. `main` has HA rules, and `annex` the HA groups of Proxmox VE 8. */
  describeSim(): TestSimOptions {
    const addresses = ownAddresses()
    const setup = createScenarioSetup('cluster', addresses?.ips, 'setup-with-screens')
    for (const [index, host] of setup.hosts.entries()) host.name = this.nodes[index]!

    const fill: typeof setup.fill = (sim, identities, secrets) => {
      setup.fill(sim, identities, secrets)
      this.#fill(sim)
    }
    const pve = this.name === 'main' ? '9.2' : '8.4'
    return { port: 0, ...addresses, pve, speed: 20, transport: 'pipes', scenario: { ...setup, fill } }
  }

  #add(what: string, owner: Owner, name?: string): string {
    return this.#plants.add(`${what} in ${this.name}`, { cluster: this.name, ...owner }, name)
  }

  #fill(sim: SimCluster): void {
    const { storages, access } = sim.nodes[0]!.config
    storages.delete(ARRAY.storage)
    storages.delete(NAS.storage)
    const options = { ...NAS.options, export: '/volume1/disks', path: '/mnt/pve/disks' }
    storages.set(this.diskStorage, { ...NAS, storage: this.diskStorage, content: ['images', 'rootdir'], options })
    sim.shared.set(`nfs:${NAS.options.server}:${options.export}`, { total: 4096 * GIB, baseUsed: 0, volumes: [] })
    storages.set(this.fileStorage, { ...structuredClone(NAS), storage: this.fileStorage })
    listFiles(sim).push({ name: `iso/${this.iso}`, content: 'iso', format: 'iso', size: GIB, ctime: daysAgo(sim, 9) })

    const logLine = { program: 'pvedaemon', text: `error: ${this.#add('journal line', { needs: 'operator' })}` }
    for (const node of sim.nodes) {
      node.interfaces.push({ iface: this.bridge, type: 'bridge', method: 'manual', active: 1, autostart: 1 })
      writeLog({ sim, node }, [logLine])
    }

    const userid = `${this.#add('Proxmox user', { needs: 'admin' })}@pve`
    access.users.set(userid, { userid, enable: true, expire: 0, groups: [], tokens: new Map() })
    access.acl.push({ path: '/vms', type: 'user', ugid: userid, roleid: 'PVEVMUser', propagate: true })

    this.own = this.#addPool(sim, 'own')
    this.hidden = this.#addPool(sim, 'hidden')
    this.bait = this.#addPool(sim, 'bait')
    this.loose = this.#addGuest(sim, 'VM without a pool', {}, 'running')
    this.failing = this.#addGuest(sim, 'own failing VM', { pool: this.own.name }, 'running')
    access.pools.get(this.own.name)!.vmids.add(this.failing.vmid)
    this.#addRuleAcrossPools(sim)
  }

  #addPool(sim: SimCluster, label: string): PlantedPool {
    const { access, ha, backupJobs } = sim.nodes[0]!.config
    const name = makeWord(`${label} pool in ${this.name}`)
    const owner = { pool: name }
    this.#add(`${label} pool`, owner, name)

    const guests = {
      vm: this.#addGuest(sim, `${label} VM`, owner, 'ha'),
      ct: this.#addGuest(sim, `${label} container`, owner, 'container'),
      stopped: this.#addGuest(sim, `${label} stopped VM`, owner, 'stopped'),
      template: this.#addGuest(sim, `${label} template`, owner, 'template'),
    }
    const vmids = new Set(Object.values(guests).map(({ vmid }) => vmid))
    access.pools.set(name, { poolid: name, vmids, storages: new Set() })

    const haGroup = this.#add(`${label} HA group`, owner)
    const sid = `vm:${guests.vm.vmid}`
    const nodes = this.nodes.join(',')
    if (this.name === 'main') {
      ha.rules.set(haGroup, { rule: haGroup, type: 'node-affinity', order: 1, keys: { resources: sid, nodes } })
    } else {
      ha.groups.set(haGroup, { nodes })
      ha.resources.get(sid)!.keys.group = haGroup
    }

    const backupJob = this.#add(`${label} backup job`, { ...owner, shownTo: 'nobody' })
    backupJobs.set(backupJob, { pool: name, enabled: 1, schedule: 'yearly', storage: this.fileStorage })
    return { name, haGroup, backupJob, ...guests }
  }

  /** Ties a visible guest to a hidden one, so that a plan for the first has a reason to mention the second. */
  #addRuleAcrossPools(sim: SimCluster): void {
    if (this.name !== 'main') return

    const rule = this.#add('HA rule across pools', {})
    const keys = { affinity: 'positive', resources: `vm:${this.own.vm.vmid},vm:${this.hidden.vm.vmid}` }
    sim.nodes[0]!.config.ha.rules.set(rule, { rule, type: 'resource-affinity', order: 2, keys })
  }

  #addGuest(
    sim: SimCluster,
    label: string,
    owner: Owner,
    kind: 'ha' | 'running' | 'stopped' | 'template' | 'container',
  ): PlantedGuest {
    const clusterNumber = this.name === 'main' ? 71 : 72
    const number = 10 + ++this.#guestCount
    const vmid = Number(this.#add(`VMID of the ${label}`, owner, `${clusterNumber}${number}${number}`))
    const address = this.#add(
      `address of the ${label}`,
      { ...owner, shownTo: 'nobody' },
      `10.${clusterNumber}.0.${number}`,
    )
    const name = this.#add(label, { ...owner, shownTo: 'everybody' })
    const detail: Owner = { ...owner, shownTo: owner.pool ? 'pool' : 'nobody' }
    const tag = this.#add(`tag of the ${label}`, detail)
    const snapshot = kind === 'template' ? '' : this.#add(`snapshot of the ${label}`, detail)

    const file = `${kind === 'template' ? 'base' : 'vm'}-${vmid}-disk-0.${kind === 'container' ? 'raw' : 'qcow2'}`
    const disk = `${this.diskStorage}:${vmid}/${file},size=8G`
    const mac = `BC:24:11:00:${clusterNumber}:${number}`
    const keys: ConfigKeys = {
      tags: tag,
      description: this.#add(`notes of the ${label}`, { ...owner, shownTo: 'nobody' }),
      cores: 1,
    }
    if (kind === 'container') {
      keys.rootfs = disk
      keys.net0 = `name=eth0,bridge=${this.bridge},hwaddr=${mac},ip=${address}/24,type=veth`
    } else {
      keys.scsi0 = disk
      keys.net0 = `virtio=${mac},bridge=${this.bridge}`
      keys.ipconfig0 = `ip=${address}/24`
    }

    const state = kind === 'container' ? 'running' : kind
    const guest = addGuest(sim, { vmid, name, node: this.nodes[0]!, state, keys })
    if (kind !== 'template') {
      guest.snapshots.push({ name: snapshot, snaptime: daysAgo(sim, 40), vmstate: false, keys: { ...guest.keys } })
      guest.parent = snapshot
    }
    if (kind === 'ha') this.#addBackupAndTask(sim, guest, label, owner)
    return { vmid, name, tag, address, snapshot, owner: { cluster: this.name, ...owner } }
  }

  #addBackupAndTask(sim: SimCluster, { vmid, keys }: GuestConfig, label: string, owner: Owner): void {
    const ctime = daysAgo(sim, 1)
    // Format the time as vzdump does, such as `2025_01_31-02_30_00`.
    const stamp = new Date(ctime * 1000).toISOString().slice(0, 19).replace(/[-:]/g, '_').replace('T', '-')
    listFiles(sim).push({
      name: `backup/vzdump-qemu-${vmid}-${stamp}.vma.zst`,
      content: 'backup',
      format: 'vma.zst',
      size: GIB,
      vmid,
      ctime,
      notes: this.#add(`backup note of the ${label}`, owner),
      archived: { ...keys },
    })

    const logLine = this.#add(`task log of the ${label}`, owner)
    startTask(sim, sim.nodes[0]!, { type: 'qmconfig', id: String(vmid), user: 'root@pam' }, (task) => task.log(logLine))
  }
}

const daysAgo = ({ clock }: SimCluster, days: number): number => Math.floor(clock.now()) - days * daySeconds

const listFiles = ({ shared }: SimCluster): Volume[] =>
  shared.get(`nfs:${NAS.options.server}:${NAS.options.export}`)!.volumes
