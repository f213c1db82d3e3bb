import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'vitest'
import { parse, stringify } from 'yaml'
import type { Message } from '../../src/core/message.ts'
import { cutPower, powerOn } from '../../src/simulator/endpoints/nodes/node-power.ts'
import type { SimNode } from '../../src/simulator/model/model.ts'
import { publishUpdates, runningKernel } from '../../src/simulator/model/packages.ts'
import { pasteLine } from '../../src/simulator/system/paste.ts'
import { visibleText } from '../card-text.ts'
import { Channel } from '../cluster/guests/installation.ts'
import { installOnLoneHost } from '../fixtures/lone-host.ts'
import { addThesisStorages } from '../fixtures/thesis-site.ts'
import { inWholeRun } from '../sample.ts'
import { until } from '../until.ts'

test.concurrent.for(['8.4', ...inWholeRun('9.2')] as const)(
  'a lone host becomes an updated cluster whose guests come back after two nodes die, on Proxmox VE %s',
  { timeout: 900_000 },
  async (pve, { expect, onTestFinished }) => {
    const { sim, chat } = await installOnLoneHost({ pve, speed: 20 }, onTestFinished)
    const { cluster } = sim
    const [pve1, pve2, pve3] = cluster.nodes as [SimNode, SimNode, SimNode]
    const channel = new Channel(chat, 'admin', 300_000)
    const vmidOf = (name: string) => [...pve1.config.guests.values()].find(({ keys }) => keys.name === name)!.vmid
    const nodeRunning = (name: string) => cluster.nodes.find(({ processes }) => processes.has(vmidOf(name)))?.name

    async function succeed(line: string) {
      const card = await channel.type(line)
      expect(['ok', 'warning'], `${line}: ${JSON.stringify(card)}`).toContain(card.state)
      expect(card.decisions, `${line} asks each person once`).toEqual([...new Set(card.decisions)])
      return card
    }

    /** Types a line whose job asks a person for something in its thread, and does that. */
    async function succeedWithHelp(
      line: string,
      isRequest: (message: Message) => boolean,
      help: (message: Message) => void,
    ) {
      const lastSeq = (await channel.cards()).at(-1)!.seq
      const findRequest = async () =>
        (await channel.cards()).find(({ seq, message }) => seq > lastSeq && isRequest(message))
      const helped = until(findRequest, `the request of ${line}`, 400_000).then(({ message }) => help(message))
      const [card] = await Promise.all([succeed(line), helped])
      return card
    }

    const pasteOnPve2 = (line: string) =>
      succeedWithHelp(
        line,
        ({ state, log }) => state === 'waiting' && log !== undefined,
        ({ log = [] }) => {
          for (const shellLine of log) pasteLine(cluster, pve2, shellLine)
        },
      )

    // The cluster, with two links.
    await succeed('cluster create campus link1:10.77.1.1')
    await succeed('cluster join pve2')
    await succeed('cluster join pve3')
    expect(pve1.config.corosync?.nodes).toMatchObject(
      cluster.nodes.map(({ name, ip }, i) => ({ name, ring0: ip, ring1: `10.77.1.${i + 1}` })),
    )

    // A VM from an ISO and one from a template, in an HA group.
    for (const line of addThesisStorages) await succeed(line)
    await succeed('vm create db1 iso:debian-12.iso disk:Storage:8G node:pve3')
    await succeed('vm start db1')
    await succeed('vm create base disk:NASAccess:8G node:pve1')
    await succeed('vm template base')
    await succeed('vm create web1 template:base node:pve3 memory:1G')
    await succeed('ha group create campus nodes:pve3:2,pve1:1,pve2:0')
    await succeed('ha add web1 group:campus')
    expect([nodeRunning('db1'), nodeRunning('web1')]).toEqual(['pve3', 'pve3'])

    // Ceph, which the root worker installs on the joined nodes too.
    await succeed('ceph setup vms')
    expect(pve1.config.storages.get('vms')).toMatchObject({ type: 'rbd' })
    await succeed('vm create files disk:vms:8G node:pve1')
    await succeed('vm start files')

    // An update with a new kernel.
    const kernelsBefore = cluster.nodes.map((node) => runningKernel(cluster, node))
    for (const node of cluster.nodes) publishUpdates(cluster, node)
    await succeed('node update')
    for (const [i, node] of cluster.nodes.entries()) expect(runningKernel(cluster, node)).not.toBe(kernelsBefore[i])
    expect(['db1', 'web1', 'files'].map(nodeRunning)).toEqual(['pve3', 'pve3', 'pve1'])
    expect(visibleText(await channel.type('ceph status'))).not.toContain('noout')

    // A drill.
    await succeedWithHelp(
      'drill run pve3 kind:shutdown accept:db1',
      ({ title }) => title === 'Please power on pve3',
      () => powerOn(cluster, pve3),
    )
    expect((await channel.type('drill report')).title).toMatch(/passed/i)

    // Two nodes die.
    cutPower(cluster, pve1)
    cutPower(cluster, pve3)
    await cluster.clock.sleep(300)
    await pasteOnPve2('cluster expect')
    await until(() => nodeRunning('web1') === 'pve2', 'HA to recover web1', 120_000)
    await pasteOnPve2('node rescue pve3')
    await succeed('vm start db1')
    expect(nodeRunning('db1')).toBe('pve2')
  },
)

test.concurrent.for(
  inWholeRun({ how: 'at once', files: ['azuay'] }, { how: 'in two halves', files: ['until-array', 'azuay'] }),
)(
  'after quorum setup, the blueprint of the thesis builds its site $how, and the drill passes',
  async ({ files }, { expect, onTestFinished }) => {
    const { sim, chat, blueprints } = await installOnLoneHost({ speed: 20 }, onTestFinished)
    const [pve1] = sim.cluster.nodes as [SimNode]
    const channel = new Channel(chat, 'admin', 300_000)

    // These hosts have loopback addresses in place of those of the thesis.
    const azuay = readFileSync('examples/azuay.yaml', 'utf8').replace('172.16.1.0/24', pve1.ip.replace(/\d+$/, '0/24'))
    const { cluster, storage } = parse(azuay)
    writeFileSync(join(blueprints, 'azuay.yaml'), azuay)
    writeFileSync(join(blueprints, 'until-array.yaml'), stringify({ cluster, storage: storage.slice(0, 2) }))

    for (const file of files) await channel.done(`blueprint apply ${file}`)
    expect((await channel.type('blueprint plan azuay')).title).toBe('Blueprint azuay: nothing to do')
    expect(pve1.processes.get(100)?.keys.ide2).toMatch(/^NASAccess:iso\/Win11\.iso/)

    // A blueprint has no key for templates.
    await channel.done('vm create base disk:Storage:8G node:pve3 memory:1G')
    await channel.done('vm template base')
    await channel.done('vm create web1 template:base node:pve3')
    expect(pve1.config.guests.get(102)?.keys.scsi0).toMatch(/^Storage:vm-102-/)

    const asksForPower = async () =>
      (await channel.cards()).some(({ message }) => message.title === 'Please power on pve1')
    const poweredOn = until(asksForPower, 'the request for power', 400_000).then(() => powerOn(sim.cluster, pve1))
    const [validation] = await Promise.all([channel.done('blueprint validate azuay'), poweredOn])
    expect(validation.title).toBe('Validation of blueprint azuay: passed')
  },
)
