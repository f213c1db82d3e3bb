/**
 * Helpers for setting up a simulated cluster in which the health check finds nothing, so that a test can add exactly
 * the faults it wants. A "sound" guest is one that has a recent backup and causes no finding.
 */
import type { Field, Message } from '../../../src/core/message.ts'
import { Reply } from '../../../src/simulator/base/reply.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'

/** One day in seconds. */
export const day = 86_400

/** Returns the simulator's time in whole seconds. */
export const nowOf = (sim: SimCluster) => Math.floor(sim.clock.now())
export const configOf = (sim: SimCluster) => sim.nodes[0]!.config
export const nasOf = (sim: SimCluster) => sim.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!
const isGapNote = ({ name }: Field) => name === '❔ Not checked'

/** Returns a health card's lines about findings, unknowns and snoozes. */
export const linesOf = ({ fields = [] }: Message) =>
  fields.filter((field) => !isGapNote(field)).map(({ value }) => value)

/** Returns what the card for all checks says it has left out, such as the VMs without a guest agent. */
export const uncheckedOf = ({ fields = [] }: Message) => fields.find(isGapNote)?.value

/** Adds a backup of the guest to the NAS, and returns its volume. */
export function addBackup(sim: SimCluster, vmid: number, ageSeconds = 3600) {
  const { type, keys } = configOf(sim).guests.get(vmid)!
  const ctime = nowOf(sim) - ageSeconds
  // Format the time as vzdump does in file names, such as `2026_01_31-02_30_00`.
  const time = new Date(ctime * 1000).toISOString().slice(0, 19).replace(/[-:]/g, '_').replace('T', '-')
  const name = `backup/vzdump-${type}-${vmid}-${time}.vma.zst`
  const notes = String(keys.name ?? keys.hostname)
  nasOf(sim).volumes.push({ name, content: 'backup', format: 'vma.zst', size: 1e6, vmid, ctime, notes, archived: keys })
  return nasOf(sim).volumes.at(-1)!
}

type GuestOverrides = Partial<Parameters<typeof addGuest>[1]>

/** Adds a VM named `app<vmid>` on shared storage, without a backup. By default it is stopped and on pve1. */
export const addBareVm = (sim: SimCluster, vmid: number, { keys, ...more }: GuestOverrides = {}) =>
  addGuest(sim, {
    vmid,
    name: `app${vmid}`,
    node: 'pve1',
    state: 'stopped',
    keys: { scsi0: `Storage:vm-${vmid}-disk-0,size=1G`, ...keys },
    ...more,
  })

export function addSoundVm(sim: SimCluster, vmid: number, more: GuestOverrides = {}) {
  const guest = addBareVm(sim, vmid, more)
  addBackup(sim, vmid)
  return guest
}

/** Adds a running VM with a backup, whose guest agent responds once the VM has booted. */
export const addVmWithAgent = (sim: SimCluster, vmid: number, { keys, ...more }: GuestOverrides = {}) =>
  addSoundVm(sim, vmid, { state: 'running', keys: { agent: '1', ...keys }, ...more })

export function addSoundContainer(sim: SimCluster, vmid: number) {
  const keys = { rootfs: `Storage:vm-${vmid}-disk-0,size=8G` }
  addGuest(sim, { vmid, name: `app${vmid}`, node: 'pve1', state: 'running', keys })
  addBackup(sim, vmid)
}

/** Gives the cluster working package repositories and a nightly backup job. */
export function makeHealthy(sim: SimCluster) {
  for (const node of sim.nodes) node.repositories = { 'no-subscription': true }
  configOf(sim).backupJobs.set('nightly', { all: 1, enabled: 1, schedule: '02:30', storage: 'NASAccess' })
}

/** Makes the API respond with `data` for all paths that match `path`. Earlier overrides still apply to other paths. */
export function answerWith(sim: SimCluster, path: RegExp, data: unknown) {
  const previousIntercept = sim.intercept ?? ((_, carryOut) => carryOut())
  sim.intercept = async (call, carryOut) =>
    path.test(call.path) ? new Reply(data as never) : previousIntercept(call, carryOut)
}
