/**
 * Shared setup for the tests of `cluster start`. It creates a simulated cluster with twelve guests and shuts it down
 * directly, without the `cluster shutdown` job. It then stores the record that this job would have left.
 */
import { onTestFinished } from 'vitest'
import { parseStartup } from '../../../../src/cluster/guests/config/startup.ts'
import type { Message } from '../../../../src/core/message.ts'
import type { RecordedGuest, ShutdownRecord } from '../../../../src/features/power/shutdown-record.ts'
import type { PowerDeviceServices } from '../../../../src/features/power-devices/power-devices.ts'
import { powerOn, shutDown } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName } from '../../../../src/simulator/model/model.ts'
import type { SchemaVersion } from '../../../../src/simulator/schema/load.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'
import { simInstallation } from '../../../fixtures/sim-installation.ts'
import { until } from '../../../until.ts'
import { TwelveGuests } from '../twelve-guests.ts'

const cephFlags = ['noout', 'norebalance']

export class StoppedSite {
  readonly harness: CommandHarness
  readonly site: TwelveGuests
  /** The state of the cluster before the shutdown. */
  readonly before: ReturnType<TwelveGuests['describe']>
  /** The nodes that Quorum powered on through their power switch, in order. */
  readonly switched: string[] = []

  private constructor(harness: CommandHarness, site: TwelveGuests) {
    this.harness = harness
    this.site = site
    this.before = site.describe()
  }

  /**
   * Opens the cluster and shuts it down. With `upTo: 'guests'`, the shutdown ends before the nodes are told to power
   * off.
   */
  static async open({ pve = '9.2', upTo = 'nodes' }: { pve?: SchemaVersion; upTo?: 'guests' | 'nodes' } = {}) {
    const harness = await CommandHarness.open({ pve, speed: 100 })
    onTestFinished(() => harness.close())

    const stopped = new StoppedSite(harness, await TwelveGuests.addTo(harness.sim.cluster, { cephFlag: 'noscrub' }))
    // Remove the disk of old-crm (110). It is on Ceph, so starting the VM at boot would fail whenever the placement
    // groups take too long to peer.
    delete harness.sim.cluster.nodes[0]!.config.guests.get(110)!.keys.scsi0

    await harness.power.saveShutdown('main', await stopped.#stopGuests(pve))
    if (upTo === 'nodes') await stopped.stopNodes()
    return stopped
  }

  get record(): ShutdownRecord {
    return this.harness.power.shutdowns.get('main')!
  }

  pass(seconds: number): Promise<void> {
    return this.harness.sim.cluster.clock.advance(seconds)
  }

  pressPower(...nodes: string[]): void {
    const { cluster } = this.harness.sim
    for (const node of nodes) powerOn(cluster, nodeByName(cluster, node)!)
  }

  /** Waits until the nodes have booted and started their `onboot` guests. */
  async waitForBoot(): Promise<void> {
    await this.pass(300)
    await until(() => this.harness.proxmox.clusterStatus().catch(() => undefined), 'an answer of the cluster')
  }

  /** Sets up the real job runner. By default, each node has a power switch that Quorum can use, as in the lab. */
  async install(powerDevices: Partial<PowerDeviceServices> = {}) {
    const switchPower = async (node: string) => {
      this.switched.push(node)
      this.pressPower(node)
    }
    const powerControl = this.harness.powerDevices.powerControl
    const installation = await simInstallation(this.harness, {
      powerDevices: { powerControl, switchPower, ...powerDevices },
    })
    onTestFinished(() => installation.close())

    const start = async ({ crashes = false } = {}) => {
      const job = await installation.carryOut('cluster start', { crashes })
      if (installation.faults.length > 0) throw installation.faults[0]
      return job
    }
    /** Returns the message in which the latest job asks a user to power nodes on, if there is one. */
    const readRequest = async (): Promise<Message | undefined> => {
      const { card, id } = this.harness.enqueued.at(-1) ?? {}
      return (await installation.cards.get(`${card}.${id}.person`))?.message
    }
    return { start, readRequest }
  }

  /** Updates the record as if the nodes had been told to power off, but leaves them on. */
  commandNodes(): void {
    const commandedAtSeconds = this.harness.sim.cluster.clock.now()
    for (const node of this.record.nodes) Object.assign(node, { commandedAtMs: Date.now(), commandedAtSeconds })
    this.record.phase = 'down'
  }

  /** Shuts down all nodes, and backdates the record so that this happened ten minutes ago. */
  async stopNodes(): Promise<void> {
    const { cluster } = this.harness.sim
    this.commandNodes()
    for (const node of cluster.nodes) shutDown(cluster, node, 'shutdown')
    await this.pass(600)
    for (const node of this.record.nodes) node.commandedAtMs = Date.now() - 600_000
  }

  /** Disarms HA where supported, shuts down the running guests and sets the Ceph flags. Returns the shutdown record. */
  async #stopGuests(pve: SchemaVersion): Promise<ShutdownRecord> {
    const { proxmox, sim } = this.harness
    const seenAtSeconds = Math.floor(sim.cluster.clock.now())
    const { guests: listed, nodes } = await proxmox.resources()
    const running = listed.filter(({ name }) => name in this.before.running)

    const canDisarm = pve === '9.2'
    if (canDisarm) await proxmox.disarmHa('ignore')
    await this.pass(40)

    const guests: RecordedGuest[] = []
    for (const guest of running) {
      const { vmid, kind, name, node, haState } = guest
      const startup = parseStartup((await proxmox.guestConfig(guest)).startup)
      const stoppedAtSeconds = await proxmox.nodeTime(node)
      guests.push({ vmid, kind, name, node, startup, isHaManaged: haState !== undefined, stoppedAtSeconds })
      await proxmox.guestPower(guest, 'shutdown')
    }
    await this.pass(120)
    for (const flag of cephFlags) await proxmox.setCephFlag(flag, true)

    return {
      id: 'j-down',
      phase: 'stopping',
      orderedBy: 'person',
      beganAtMs: Date.now(),
      seenAtSeconds,
      shown: { job: 'j-down', card: 'c-down', target: 'web:general', language: 'en', tz: 'UTC' },
      guests,
      offVmids: listed.filter((guest) => !running.includes(guest)).map(({ vmid }) => vmid),
      nodes: nodes.map(({ name }) => ({ name, isCephMonitor: true })),
      haChange: canDisarm ? 'disarmed' : 'guests-stopped',
      cephFlags,
    }
  }
}

export const listFields = ({ fields = [] }: Message): string[] => fields.map(({ name, value }) => `${name}: ${value}`)
