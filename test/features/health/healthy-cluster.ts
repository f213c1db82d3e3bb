import type { Message } from '../../../src/core/message.ts'
import { Reply } from '../../../src/simulator/base/reply.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'

export const day = 86_400

export const nowOf = (sim: SimCluster) => Math.floor(sim.clock.now())
export const configOf = (sim: SimCluster) => sim.nodes[0]!.config
export const nasOf = (sim: SimCluster) => sim.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!
export const linesOf = ({ fields = [] }: Message) => fields.map(({ value }) => value)

export function addBackup(sim: SimCluster, vmid: number, ageSeconds = 3600) {
  const { type, keys } = configOf(sim).guests.get(vmid)!
  const ctime = nowOf(sim) - ageSeconds
  const time = new Date(ctime * 1000).toISOString().slice(0, 19).replace(/[-:]/g, '_').replace('T', '-')
  const name = `backup/vzdump-${type}-${vmid}-${time}.vma.zst`
  const notes = String(keys.name ?? keys.hostname)
  nasOf(sim).volumes.push({ name, content: 'backup', format: 'vma.zst', size: 1e6, vmid, ctime, notes, archived: keys })
  return nasOf(sim).volumes.at(-1)!
}

type More = Partial<Parameters<typeof addGuest>[1]>

/** A VM on the shared storage, without a backup. */
export const addBareVm = (sim: SimCluster, vmid: number, { keys, ...more }: More = {}) =>
  addGuest(sim, {
    vmid,
    name: `app${vmid}`,
    node: 'pve1',
    state: 'stopped',
    keys: { scsi0: `Storage:vm-${vmid}-disk-0,size=1G`, ...keys },
    ...more,
  })

export function addSoundVm(sim: SimCluster, vmid: number, more: More = {}) {
  const guest = addBareVm(sim, vmid, more)
  addBackup(sim, vmid)
  return guest
}

/** A VM whose guest agent answers once it has booted. */
export const addVmWithAgent = (sim: SimCluster, vmid: number, { keys, ...more }: More = {}) =>
  addSoundVm(sim, vmid, { state: 'running', keys: { agent: '1', ...keys }, ...more })

export function addSoundContainer(sim: SimCluster, vmid: number) {
  const keys = { rootfs: `Storage:vm-${vmid}-disk-0,size=8G` }
  addGuest(sim, { vmid, name: `app${vmid}`, node: 'pve1', state: 'running', keys })
  addBackup(sim, vmid)
}

/** Working repositories and a nightly backup job. */
export function makeHealthy(sim: SimCluster) {
  for (const node of sim.nodes) node.repositories = { 'no-subscription': true }
  configOf(sim).backupJobs.set('nightly', { all: 1, enabled: 1, schedule: '02:30', storage: 'NASAccess' })
}

/** Lets the cluster answer one path with other data. */
export function answerWith(sim: SimCluster, path: RegExp, data: unknown) {
  const before = sim.intercept ?? ((_, carryOut) => carryOut())
  sim.intercept = async (call, carryOut) => (path.test(call.path) ? new Reply(data as never) : before(call, carryOut))
}
