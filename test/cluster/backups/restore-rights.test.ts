import { expect, test } from 'vitest'
import { withRestoreRights } from '../../../src/cluster/backups/restore.ts'
import { en } from '../../../src/text/en.ts'

type Context = Parameters<typeof withRestoreRights>[0]

test.each([
  ['local:backup/vzdump-lxc-200-2026_12_17-07_26_12.tar.zst', '200'],
  ['pbs:backup/ct/200/2026-12-17T07:26:12Z', '200'],
  ['local:backup/vzdump-lxc-dns1-200-2026_12_17-07_26_12.tar.zst', 'VMID'],
])('a second factor of root@pam gives a next step for %s', async (volid, vmid) => {
  const client = { logIn: async () => 'second-factor', close: async () => {} }
  const context = {
    payload: { volid, kind: 'lxc', name: 'dns1', node: 'pve1', rootOnlyKeys: ['mp0'] },
    job: { cluster: 'main' },
    root: { password: () => 'configured', open: () => client },
    strings: en,
  } as unknown as Context

  const restoring = withRestoreRights(context, 'create', () => expect.unreachable())
  await expect(restoring).rejects.toMatchObject({ code: 'restore-second-factor', values: { vmid } })
})
