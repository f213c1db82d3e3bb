import { expect, test } from 'vitest'
import { isRepeatableTask } from '../../../src/proxmox/lock-timeouts.ts'
import type { Proxmox } from '../../../src/proxmox/port.ts'

const ofStorage = "cfs-lock 'storage-nas' error: got lock request timeout"
const ofGuest = (vmid: number): string => `can't lock file '/var/lock/qemu-server/lock-${vmid}.conf' - got timeout`

function isRepeated(type: string, exit: string, { log = '', lock }: { log?: string; lock?: string } = {}) {
  const proxmox = {
    taskLog: async () => ({ total: 2, lines: [log, `TASK ERROR: ${exit}`] }),
    guestConfig: async () => ({ lock }),
  }
  return isRepeatableTask(proxmox as unknown as Proxmox, `UPID:pve1:1:1:1:${type}:100:quorum@pve:`, exit)
}

test.each([
  ['qmclone', `clone failed: ${ofStorage}`],
  ['qmclone', ofGuest(100)],
  ['qmsnapshot', ofGuest(100)],
  ['qmigrate', "can't lock file '/var/lock/pve-manager/pve-migrate-100' - got timeout"],
  ['vzstart', "can't lock file '/run/lock/lxc/pve-config-100.lock' - got timeout"],
])('%s is tried again after: %s', async (type, exit) => {
  expect(await isRepeated(type, exit)).toBe(true)
})

test.each([
  ['a clone whose new VMID is locked', 'qmclone', ofGuest(101), {}],
  ['a VM whose new VMID is locked', 'qmcreate', ofGuest(100), {}],
  ['a clone that has left a disk', 'qmclone', `clone failed: ${ofStorage}`, { log: ofStorage }],
  ['a restore', 'qmrestore', ofStorage, {}],
  ['a deletion that has begun', 'qmdestroy', ofStorage, {}],
  ['a rollback that has begun', 'qmrollback', ofGuest(100), { lock: 'rollback' }],
])('%s is not tried again', async (_title, type, exit, cluster) => {
  expect(await isRepeated(type, exit, cluster)).toBe(false)
})
