import { expect, test } from 'vitest'
import { withRestoreRights } from '../../../src/cluster/backups/restore.ts'
import { en } from '../../../src/text/en.ts'

type Context = Parameters<typeof withRestoreRights>[0]

test('a second factor of root@pam stops a restore, and names the node on which to do it by hand', async () => {
  const volid = 'local:backup/vzdump-lxc-200-2026_12_17-07_26_12.tar.zst'
  const client = { logIn: async () => 'second-factor', close: async () => {} }
  const context = {
    payload: { volid, kind: 'lxc', name: 'dns1', node: 'pve1', rootOnlyKeys: ['mp0'] },
    job: { cluster: 'main' },
    root: { password: () => 'configured', open: () => client },
    strings: en,
  } as unknown as Context

  const restoring = withRestoreRights(context, 'create', () => expect.unreachable())
  await expect(restoring).rejects.toMatchObject({ code: 'second-factor-in-job', values: { place: 'pve1' } })
})
