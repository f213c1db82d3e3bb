/**
 * Wraps the Proxmox clients that a worker gets, so that each request which erases a volume or starts a guest first
 * passes its guard. The guard thus runs under the job's locks and right before the request, whichever command,
 * blueprint, schedule or button the job came from. Workers need no code for this.
 *
 * A job can't ask a question halfway. If a guard finds a danger that the job's plan didn't name, the request isn't sent
 * and the job fails. The guard has stored what it read, so the next plan for that command names the danger and asks.
 */

import { UserError } from '../../../core/errors.ts'
import { isSwitchedOff } from '../../../core/evidence/guest-condition.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { readResources } from '../../../core/guests/find.ts'
import type { OrderedJob } from '../../../core/order.ts'
import type { Worker } from '../../../core/worker.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import type { Guest, GuestConfig, GuestRef, ProxmoxWriter, Resources, RootAccess } from '../../../proxmox/port.ts'
import { findVolume } from '../../storage/volumes.ts'
import type { ConfigStore } from '../config/config-store.ts'
import type { VolumeDrive } from '../config/drives.ts'
import { parseConfigFile } from '../config/file.ts'
import { parseList } from '../config/grammar.ts'
import { parseConfig } from '../config/parse.ts'
import { isStartedState, vmidOfSid } from '../ha-state.ts'
import { refuseUsedVolume } from '../storage-users.ts'
import { isTestCopy } from '../test-copy.ts'
import type { Danger, GuardContext } from './dangers.ts'
import {
  guardErase,
  listMigratedVolumes,
  listOwnVolumes,
  listReplacedVolumes,
  listVolumes,
  toErasures,
} from './erase-guard.ts'
import { guardStart, listNewAddresses } from './start-guard.ts'

/** The job whose requests are guarded. */
export interface GuardedJob {
  record: Pick<OrderedJob, 'line' | 'formLine' | 'language' | 'within' | 'dangers'>
  worker: Pick<Worker, 'startsOnlyWhatRan'>
  signal: AbortSignal
}

export interface JobClients {
  proxmox: ProxmoxWriter
  root: RootAccess | undefined
}

/** Returns the job's clients with the guards in front of their writes. */
export function guardClients({ proxmox, root }: JobClients, job: GuardedJob, configStore: ConfigStore): JobClients {
  const guards = new JobGuards(proxmox, job, configStore)
  const open: RootAccess['open'] = (place, password) => withGuards(root!.open(place, password), guards)
  return { proxmox: withGuards(proxmox, guards), root: root && { ...root, open } }
}

function withGuards<Client extends ProxmoxWriter>(client: Client, guards: JobGuards): Client {
  /** Returns a method that passes its arguments to `guard`, and then to the client's method of that name. */
  function guarded<Name extends GuardedCall>(
    name: Name,
    guard: (...args: Parameters<ProxmoxWriter[Name]>) => Promise<void> | undefined,
  ): [Name, unknown] {
    const send = client[name] as (...args: Parameters<ProxmoxWriter[Name]>) => unknown
    const guardAndSend = async (...args: Parameters<ProxmoxWriter[Name]>): Promise<unknown> => {
      await guard(...args)
      return send(...args)
    }
    return [name, guardAndSend]
  }

  const methods = [
    guarded('deleteGuest', (guest) => guards.eraseOwnVolumes(guest)),
    guarded('convertToTemplate', (guest) => guards.eraseOwnVolumes(guest)),
    guarded('moveDisk', (guest, disk) => guards.moveDisk(guest, disk)),
    guarded('migrateGuest', (guest) => guards.migrate(guest.vmid)),
    guarded('moveHaResource', (sid) => guards.migrate(vmidOfSid(sid))),
    guarded('deleteVolume', (node, volid) => guards.deleteVolume(node, volid)),
    guarded('createGuest', (node, kind, params) => guards.create({ node, kind, vmid: Number(params.vmid) }, params)),
    guarded('updateGuest', (guest, params) => guards.update(guest, params)),
    guarded('rollBack', (guest, snapshot, params) => guards.rollBack(guest, snapshot, params)),
    guarded('guestPower', (guest, action) => (action === 'start' ? guards.start(guest) : undefined)),
    guarded('createHaResource', (params) => guards.requestHaState(String(params.sid), params.state ?? 'started')),
    guarded('updateHaResource', (sid, params) => guards.requestHaState(sid, params.state)),
  ]
  const openAsRoot: ProxmoxWriter['openAsRoot'] = (node, password) =>
    withGuards(client.openAsRoot(node, password), guards)
  return { ...client, ...Object.fromEntries(methods), openAsRoot }
}

type GuardedCall = {
  [Name in keyof ProxmoxWriter]-?: ProxmoxWriter[Name] extends (...args: never[]) => Promise<unknown> ? Name : never
}[keyof ProxmoxWriter]

/** Works out what each kind of request would erase or start, and throws unless the guards allow it. */
class JobGuards {
  readonly #proxmox: ProxmoxWriter
  readonly #job: GuardedJob
  readonly #context: GuardContext

  constructor(proxmox: ProxmoxWriter, job: GuardedJob, configStore: ConfigStore) {
    const { record, signal } = job
    this.#proxmox = proxmox
    this.#job = job
    // `within` is only set if some role is limited to pools. The requester's may be one, so name no other guests then.
    const pools = record.within === undefined ? undefined : []
    this.#context = { stage: 'job', proxmox, configStore, language: record.language, pools, signal }
  }

  async eraseOwnVolumes(guest: GuestRef): Promise<void> {
    const config = await this.#proxmox.guestConfig(guest)
    const dangers = await this.#findEraseDangers(guest, listOwnVolumes(guest, config))

    // A restore test deletes its copy with nobody there to ask. Only a known user of the copy's disks stops it, because
    // the test itself made them, and otherwise one offline node would leave a copy behind after every test.
    if (!isTestCopy(parseConfig(config))) this.#requireAgreed(dangers)
  }

  async moveDisk(guest: GuestRef, disk: string): Promise<void> {
    const volumes = listVolumes(await this.#proxmox.guestConfig(guest)).filter(({ key }) => key === disk)
    await this.#erase(guest, volumes)
  }

  async migrate(vmid: number): Promise<void> {
    const { resources, guest } = await this.#findGuest(vmid)
    if (!guest) return

    const volumes = listMigratedVolumes(resources, await this.#proxmox.guestConfig(guest))
    this.#requireAgreed(await guardErase(this.#context, resources, toErasures(guest, volumes)))
  }

  async deleteVolume(node: string, volid: string): Promise<void> {
    const volume = await findVolume(this.#proxmox, node, volid)
    // Pass the owner only for a disk. An existing guest's disks must not be deleted, but its backups may be.
    const isDisk = volume?.content === 'images' || volume?.content === 'rootdir'
    await refuseUsedVolume(this.#proxmox, { volid, vmid: isDisk ? volume.vmid : undefined }, this.#job.signal)
  }

  /** Guards a restore over an existing guest. Any other request to create a guest only allocates new volumes. */
  async create(guest: GuestRef, { force, archive, ostemplate }: Params): Promise<void> {
    if (!force) return

    const [config, archivedText] = await Promise.all([
      this.#proxmox.guestConfig(guest),
      this.#proxmox.backupConfig(guest.node, String(archive ?? ostemplate)),
    ])
    await this.#erase(guest, listReplacedVolumes(guest, config, parseConfigFile(archivedText)))
  }

  /** Guards a change that deletes an unused disk, or that gives a running guest another address. */
  async update(guest: GuestRef, params: Params): Promise<void> {
    const deletedKeys = parseList(String(params.delete ?? '')).filter((key) => /^unused\d+$/.test(key))
    const networkSettings = Object.entries(params).filter(
      ([key, value]) => /^(?:net|ipconfig)\d+$/.test(key) && value !== undefined,
    )
    if (deletedKeys.length === 0 && networkSettings.length === 0) return

    const config = await this.#proxmox.guestConfig(guest)
    const deletedVolumes = listVolumes(config).filter(({ key }) => deletedKeys.includes(key))
    await this.#erase(guest, deletedVolumes)

    const after = { ...config, ...Object.fromEntries(networkSettings.map(([key, value]) => [key, String(value)])) }
    if (listNewAddresses(config, after).length === 0) return
    if (await this.#isRunning(guest)) await this.#takeAddresses(guest, config, after)
  }

  async rollBack(guest: GuestRef, snapshot: string, { start }: Params): Promise<void> {
    const after = await this.#proxmox.snapshotConfig(guest, snapshot)
    await this.#erase(guest, parseConfig(after).disks)

    // A snapshot with memory (`vmstate`) always resumes.
    if (!start && after.vmstate === undefined) return
    const before = (await this.#isRunning(guest)) ? await this.#proxmox.guestConfig(guest) : {}
    await this.#takeAddresses(guest, before, after)
  }

  /** @param line the command that we suggest if the guard stops the start. Defaults to one that only starts it. */
  async start(guest: GuestRef, line = `${guest.kind === 'lxc' ? 'ct' : 'vm'} start ${guest.vmid}`): Promise<void> {
    if (this.#job.worker.startsOnlyWhatRan) return
    await this.#takeAddresses(guest, {}, await this.#proxmox.guestConfig(guest), line)
  }

  /** Guards a request that makes HA start a guest which is off. */
  async requestHaState(sid: string, state: Params[string]): Promise<void> {
    if (!isStartedState(String(state)) || this.#job.worker.startsOnlyWhatRan) return

    // Skip a guest that HA is already meant to run, whose other settings are being changed.
    const resource = (await this.#proxmox.haResources()).find((candidate) => candidate.sid === sid)
    if (isStartedState(resource?.state)) return

    // Skip a guest on an offline node, because nothing can be read about it.
    const { resources, guest } = await this.#findGuest(vmidOfSid(sid))
    if (!guest || listAbsentNodes(resources.nodes).includes(guest.node)) return
    if (!(await this.#isRunning(guest))) await this.start(guest, this.#line)
  }

  get #line(): string {
    return this.#job.record.formLine ?? this.#job.record.line
  }

  async #isRunning(guest: GuestRef): Promise<boolean> {
    return !isSwitchedOff(await this.#proxmox.guestState(guest))
  }

  /** Returns the guest list, and the guest's row. If there is none, Proxmox will reject the request anyway. */
  async #findGuest(vmid: number): Promise<{ resources: Resources; guest: Guest | undefined }> {
    const resources = await readResources(this.#proxmox, this.#job.signal)
    return { resources, guest: resources.guests.find((candidate) => candidate.vmid === vmid) }
  }

  async #erase(guest: GuestRef, volumes: readonly VolumeDrive[]): Promise<void> {
    this.#requireAgreed(await this.#findEraseDangers(guest, volumes))
  }

  /** @throws UserError `disk-used-elsewhere` */
  async #findEraseDangers(guest: GuestRef, volumes: readonly VolumeDrive[]): Promise<Danger[]> {
    if (volumes.length === 0) return []

    const resources = await readResources(this.#proxmox, this.#job.signal)
    return guardErase(this.#context, resources, toErasures(guest, volumes))
  }

  async #takeAddresses({ vmid }: GuestRef, before: GuestConfig, after: GuestConfig, line = this.#line): Promise<void> {
    const addresses = listNewAddresses(before, after)
    if (addresses.length === 0) return

    const { resources, guest } = await this.#findGuest(vmid)
    if (guest) this.#requireAgreed(await guardStart(this.#context, resources, [{ guest, addresses }]), line)
  }

  /** @throws UserError `not-agreed` for the first danger that the job's plan didn't name */
  #requireAgreed(dangers: readonly Danger[], line = this.#line): void {
    const agreedKeys = this.#job.record.dangers ?? []
    const danger = dangers.find(({ key }) => !agreedKeys.includes(key))
    if (danger) throw new UserError('not-agreed', { danger: danger.text ?? '', line })
  }
}
