import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type ConfigKey, permissionsByConfigKey } from '../../src/cluster/guests/config-permissions.ts'
import { baseJobPermissions, type Permission, privilegesByPath } from '../../src/core/permissions.ts'
import { checkKeys } from '../../src/simulator/endpoints/qemu/qemu-rights.ts'
import type { Context } from '../../src/simulator/requests/router.ts'
import { listAllPrivileges, permissionsOf } from '../../src/syntax/command-permissions.ts'
import guestConfig from '../../workers/guests/guest-config.ts'
import { prepareExamples } from '../commands/fixtures/example-cluster.ts'
import { CommandHarness, catalogue } from '../commands/fixtures/harness.ts'

const listPrivileges = (permissions: readonly Permission[]) =>
  privilegesByPath(permissions, 9).flatMap(({ privileges }) => privileges)
const listJobPrivileges = (command: string) => listPrivileges(permissionsOf(catalogue.get(command)!).act)

const disk = ['Datastore.AllocateSpace', 'VM.Config.Disk']
const network = ['SDN.Use', 'VM.Config.Network']

const privilegesByCommand = {
  'vm disk add': disk,
  'vm disk attach': [...disk, 'VM.Config.Options'],
  'vm disk detach': disk,
  'vm nic add': network,
  'vm nic remove': network,
  'vm nic set': network,
  'vm set': [
    ...['CPU', 'Cloudinit', 'Disk', 'Memory', 'Network', 'Options'].map((kind) => `VM.Config.${kind}`),
    'Pool.Allocate',
    'VM.Allocate',
  ],
}

test.each(Object.entries(privilegesByCommand))('%s needs only the privileges of its keys', (command, privileges) => {
  expect(listJobPrivileges(command).sort()).toEqual([...listPrivileges(baseJobPermissions), ...privileges].sort())
})

test('the role still has every privilege of the worker', () => {
  expect(listAllPrivileges(catalogue, 'act', 9)).toEqual(
    expect.arrayContaining(listPrivileges(guestConfig.permissions!)),
  )
})

const containerKeys = ['hostname', 'mp']
const numberedKeys = ['ipconfig', 'net', 'scsi', 'virtio', 'sata', 'ide', 'efidisk', 'tpmstate']
const vmKeys = (Object.keys(permissionsByConfigKey) as ConfigKey[]).filter((key) => !containerKeys.includes(key))

test.each(vmKeys)('the simulator lets a token with the listed privileges set %s', (key) => {
  const setKeyWith = (granted: string[]) => () => {
    const checkAny = (_path: string, ...accepted: string[]) => {
      if (!accepted.some((privilege) => granted.includes(privilege))) throw new Error('forbidden')
    }
    const fullKey = numberedKeys.includes(key) ? `${key}0` : key
    checkKeys({ isRoot: false, checkAny } as unknown as Context, 100, { [fullKey]: 'local:1' })
  }

  expect(setKeyWith(listPrivileges(permissionsByConfigKey[key]))).not.toThrow()
  expect(setKeyWith([])).toThrow('forbidden')
})

describe('a command declares the privileges of the keys that it sends', () => {
  let harness: CommandHarness

  beforeAll(async () => {
    harness = await CommandHarness.open()
    await prepareExamples(harness.sim.cluster, harness.proxmox)
  })
  afterAll(() => harness.close())

  const examples = catalogue.entries
    .filter(({ path, file }) => path === file)
    .flatMap(({ path, command }) => command.examples.map((example) => ({ ...example, path })))
    .filter(({ plans }) => plans === 'guest-config')

  test.each(examples)('$say', async ({ input, path }) => {
    const jobCount = harness.enqueued.length
    const card = await harness.say(input, 'admin')
    if (card.state === 'waiting') await harness.click(card.key, 'confirm', 'admin')

    const { changes } = guestConfig.payload.parse(harness.enqueued[jobCount]!.payload)
    const permissions = changes.flatMap(
      ({ key }): readonly Permission[] => permissionsByConfigKey[key.replace(/\d+$/, '') as ConfigKey],
    )
    expect(listJobPrivileges(path)).toEqual(expect.arrayContaining(listPrivileges(permissions)))
  })
})
