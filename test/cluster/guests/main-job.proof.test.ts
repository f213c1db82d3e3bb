/** The main job on a single cluster, in two versions. CI plays it in two-clusters.long.test.ts. */
import { expect, test } from 'vitest'
import { until } from '../../until.ts'
import { startQuorum } from './running-quorum.ts'

test.concurrent.for(['8.4', '9.2'] as const)(
  'three lone hosts become a cluster whose new VMs pass a drill, on Proxmox VE %s',
  async (pve, { onTestFinished }) => {
    const quorum = await startQuorum({ pve, scenario: 'azuay' })
    onTestFinished(() => quorum.close())
    const channel = quorum.channel()
    const succeed = async (line: string) => {
      const card = await channel.type(line)
      expect(['ok', 'warning'], `${line}: ${JSON.stringify(card)}`).toContain(card.state)
      return card
    }

    await succeed('cluster create campus first:pve1')
    await succeed('cluster join pve2')
    await succeed('cluster join pve3')
    const { config } = quorum.cluster.nodes[2]!
    expect(config.corosync?.nodes.map(({ name }) => name)).toEqual(['pve1', 'pve2', 'pve3'])
    await succeed('storage add nas type:nfs server:172.16.1.20 export:/volume1/NASAccess content:iso,images')

    await channel.done('vm create win1 preset:windows-11 iso:Win11.iso node:pve2')
    await channel.done('vm start win1')
    expect(quorum.guest('win1').process?.keys).toMatchObject({
      boot: 'order=scsi0;ide2;ide0;net0',
      ide2: expect.stringContaining('Win11.iso'),
      ide0: expect.stringContaining('virtio-win.iso'),
      cpu: 'x86-64-v2-AES',
      bios: 'ovmf',
      tpmstate0: expect.stringContaining('version=v2.0'),
    })

    await channel.done('vm create base disk:8G node:pve1')
    await channel.done('vm template base')
    await channel.done('vm create web1 template:base node:pve2 memory:1G')
    expect(quorum.guest('web1').process?.keys).toMatchObject({
      memory: '1024',
      scsi0: expect.stringContaining('base-'),
    })

    await channel.type('ha group create campus nodes:pve2:2,pve3:1')
    await succeed('ha add win1 group:campus')
    await succeed('ha add web1 group:campus')
    expect([...config.ha[pve === '8.4' ? 'groups' : 'rules'].keys()]).toEqual(['campus'])
    await until(
      async () => (await quorum.proxmox.haStatus()).filter(({ state }) => state === 'started').length === 2,
      'HA to manage both VMs',
    )

    await succeed('drill run pve2 kind:shutdown')
    expect((await channel.type('drill report')).title).toMatch(/passed/i)
    const startedOnPve3 = quorum.cluster.nodes[2]!.tasks.filter(
      ({ type, exitstatus }) => type === 'qmstart' && exitstatus === 'OK',
    )
    expect(startedOnPve3.map(({ id }) => Number(id)).sort()).toEqual([
      quorum.guest('win1').vmid,
      quorum.guest('web1').vmid,
    ])
    expect(quorum.cluster.nodes[1]!.power).toBe('on')
  },
)
