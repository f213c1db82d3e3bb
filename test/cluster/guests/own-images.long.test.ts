/** VMs from a team's own disk images, the notes of clones, and the address that `vm show` gives without an agent. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import vmCreate from '../../../commands/vm/create.ts'
import { choices } from '../../../src/core/cards/choices.ts'
import { describeArg } from '../../../src/core/values/args.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { done, fieldOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  harness.sim.cluster.nodes[0]!.config.storages.get('NASAccess')!.content.push('import')
  await settle()

  await done(harness, 'storage download https://example.com/shop.qcow2 storage:local node:pve2')
  await done(harness, 'storage download https://example.com/twin.raw storage:local node:pve3')
  await done(harness, 'storage download https://example.com/twin.raw storage:NASAccess')
})
afterAll(() => harness.close())

/** Lets the cluster's lists catch up. */
const settle = () => harness.sim.cluster.clock.advance(20)

const findGuest = (name: string) =>
  [...harness.sim.cluster.nodes[0]!.config.guests.values()].find(({ keys }) => (keys.name ?? keys.hostname) === name)!

describe('a disk image on a storage', () => {
  test('is completed after the official images, with its storage if its name is not unique', async () => {
    const offered = await choices(describeArg(vmCreate.args.shape.image), harness.proxmox)
    expect(offered.map(({ value }) => value).slice(3)).toEqual([
      'almalinux-9',
      'NASAccess:import/twin.raw',
      'local:import/twin.raw',
      'shop.qcow2',
    ])
  })

  test('stays selected in the form, also as a volume id', async () => {
    const { form } = await harness.say('vm create image:local:import/shop.qcow2')
    const field = form?.fields.find(({ name }) => name === 'image')
    expect(field?.value).toBe('local:import/shop.qcow2')
    expect(field?.options?.map(({ value }) => value)).toEqual(expect.arrayContaining([field?.value, 'debian-13']))
  })

  test.each([
    ['image:shop.qcow2', 'pve2', 'local:import/shop.qcow2'],
    ['image:SHOP.qcow2', 'pve2', 'local:import/shop.qcow2'],
    ['image:local:import/twin.raw', 'pve3', 'local:import/twin.raw'],
    ['image:twin.raw node:pve1', 'pve1', 'NASAccess:import/twin.raw'],
  ])('%s is imported on %s from %s', async (rest, node, volid) => {
    const { fields } = await harness.say(`vm create a ${rest} --explain`)
    expect(JSON.stringify(fields)).toMatch(new RegExp(`import-from=${volid}.*# ${node}`))
  })

  test.each([
    ['image:twin.raw', 'ambiguous-image'],
    ['image:shop.qcow2 node:pve1', 'image-elsewhere'],
    ['image:shpo.qcow2', 'no-such-image-near'],
    ['image:debian-13.qcow2', 'no-such-image'],
    ['image:noble.img', 'not-a-disk-image'],
    ['image:local:9000/base-9000-disk-0.qcow2', 'no-such-image'],
    ['image:local-lvm:base-9000-disk-0', 'bad-argument'],
    ['image:debian-14', 'bad-argument'],
  ])('%s is refused with %s', async (rest, code) => {
    expect((await harness.say(`vm create a ${rest}`)).error?.code).toBe(code)
  })
})

describe('vm show without an answer of the agent', () => {
  const settings = {
    ide2: 'local-lvm:cloudinit',
    ciuser: 'ana',
    ipconfig0: 'ip=10.9.0.51/24',
    net0: 'virtio,bridge=vmbr0',
  }

  test.each([
    ['running', 300, true],
    ['stopped', 301, false],
  ])('gives the configured address and login of a %s VM', async (name, vmid, running) => {
    await harness.machine(vmid, name, { running, config: settings })
    await settle()

    const card = await harness.say(`what is the ip of ${name}`)
    expect(fieldOf(card, 'Configured address')).toBe('10.9.0.51')
    expect(fieldOf(card, 'Configured login')).toBe('`ssh ana@10.9.0.51`')
    expect(visibleText(card)).toContain('10.9.0.51')
    expect(visibleText(card)).not.toContain('no guest agent answers')
    expect(fieldOf(card, 'IP address')).toBeUndefined()
  })

  test.each([
    ['DHCP', { ipconfig0: 'ip=dhcp' }, 'ana'],
    ['a snippet for the network', { cicustom: 'network=local:snippets/net.yaml' }, 'ana'],
    ['no cloud-init drive', { ide2: 'none,media=cdrom' }, undefined],
  ])('gives no address with %s', async (_, keys, user) => {
    const guest = findGuest('stopped')
    const before = guest.keys
    guest.keys = { ...before, ...keys }
    const card = await harness.say('vm show stopped')
    guest.keys = before

    expect(fieldOf(card, 'Configured address')).toBeUndefined()
    expect(fieldOf(card, 'Configured user')).toBe(user)
  })
})

test('while a node is off, its images and the addresses of its guests are unknown, and the cards say why', async () => {
  await harness.machine(302, 'away', { node: 'pve2' })
  await settle()
  cutPower(harness.sim.cluster, harness.sim.cluster.nodes[1]!)
  await harness.sim.cluster.clock.advance(60)

  expect(visibleText(await harness.say('vm show 302'))).toContain('only while its node answers')
  expect((await harness.say('vm create a image:shop.qcow2')).error).toMatchObject({
    code: 'image-unread',
    says: expect.stringContaining('local (pve2)'),
  })
})
