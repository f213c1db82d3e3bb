/**
 * A Ceph node loses its boot disk and is installed anew. Each story follows the steps on Quorum's card, in their order.
 */
import { afterEach, expect, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { setMonitorBlocked } from '../../../src/simulator/ceph/controls.ts'
import { activateOsds, reinstallNode, removeMonitor } from '../../../src/simulator/ceph/reinstall.ts'
import { addCeph, addCephGuests } from '../../../src/simulator/ceph-scenario.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName, type SimNode } from '../../../src/simulator/model/model.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { createScenarioSetup } from '../../../src/simulator/scenarios.ts'
import { removeMember } from '../../../src/simulator/system/join.ts'
import { visibleText } from '../../card-text.ts'
import { findFreePort } from '../../fixtures/free-port.ts'
import { ownAddresses } from '../../fixtures/test-installation.ts'
import { ProofInstallation } from '../../proof/proof-installation.ts'
import { inWholeRun } from '../../sample.ts'

let proof: ProofInstallation
afterEach(async () => {
  await proof.close()
  expect(proof.faults).toEqual([])
})

const cluster = () => proof.installation.sim.cluster
const node = (name: string): SimNode => nodeByName(cluster(), name)!

async function openCeph(nodeCount: number) {
  const network = (ownAddresses()?.ips?.[0] ?? '').replace(/\d+$/, '')
  const ips = Array.from({ length: nodeCount }, (_, i) => `${network}${i + 1}`)
  const scenario = createScenarioSetup('cluster', ips, 'setup-with-screens')
  for (const ip of ips.slice(3))
    scenario.hosts.push({ name: `pve${scenario.hosts.length + 1}`, ip, domain: 'lab.test' })

  // A join by address asks for root's passwords at a link.
  const listen = `127.0.0.1:${await findFreePort()}`
  const http = { listen, publicUrl: `http://${listen}`, monitoring: { listen: '127.0.0.1:0' } }
  proof = await ProofInstallation.open({ port: 8006, ips, scenario }, undefined, () => ({ http }))
  proof.tempo = 20
  const ceph = addCeph(cluster())
  addCephGuests(cluster())
  await proof.settle()
  return ceph
}

async function run(line: string): Promise<Message> {
  await proof.stopWorker()
  const card = await proof.order(line)
  return card.message.job === undefined ? card.message : (await proof.runToEnd(card)).message
}

async function loseBootDisk(name: string): Promise<void> {
  cutPower(cluster(), node(name))
  await cluster().clock.sleep(700)
  await reinstallNode(cluster(), node(name))
}

/** Runs a shell line of the steps on the node that its step names. */
function runInShell(shell: SimNode, line: string): void {
  const argument = line.split(' ').at(-1)!
  if (line.startsWith('pvecm delnode ')) removeMember(cluster(), shell, argument)
  else if (line.startsWith('ceph mon remove ')) removeMonitor(cluster(), shell, argument)
  else if (line === 'pveceph init && ceph-volume lvm activate --all') activateOsds(cluster(), shell)
  else throw new Error(`unknown shell line: ${line}`)
}

/** Carries out each line of the numbered steps, and returns the cards of Quorum's commands. */
async function followSteps(steps: string): Promise<Message[]> {
  const cards: Message[] = []
  for (const step of steps.split('\n').slice(1)) {
    const shell = /^\d\. On (\w+),/.exec(step)?.[1]
    for (const [, line] of step.matchAll(/`(.+?)`/g)) {
      if (shell) runInShell(node(shell), line!)
      else cards.push(await run(line!))
      await proof.settle()
    }
  }
  return cards
}

// Each node needs a loopback address of its own, which macOS does not offer.
const story = test.skipIf(ownAddresses() === undefined)

story.each([
  { nodeCount: 3, name: 'pve3', hasMonitor: true, how: 'at its old address' },
  ...inWholeRun(
    { nodeCount: 3, name: 'pve1', hasMonitor: true, how: 'at another address' },
    { nodeCount: 4, name: 'pve4', hasMonitor: false, how: 'at its old address' },
  ),
])('$name of $nodeCount nodes returns $how with its OSDs and guests', async ({ nodeCount, name, hasMonitor, how }) => {
  const ceph = await openCeph(nodeCount)
  const { config } = node('pve2')
  const osdsBefore = [...ceph.osds]
  addGuest(cluster(), {
    vmid: 200,
    name: 'plain',
    node: name,
    state: 'stopped',
    keys: { scsi0: 'vms:vm-200-disk-0,size=8G' },
  })
  await loseBootDisk(name)
  if (how === 'at another address') {
    // A simulated server cannot move, so the cluster remembers the old node at another address.
    const entry = config.corosync!.nodes.find((member) => member.name === name)!
    entry.ring0 = node(name).ip.replace(/\d+$/, '99')
  }

  const { error } = await run(`cluster join {${name}}`)
  expect(error?.code).toBe(hasMonitor ? 'rejoin-ceph-monitor' : 'rejoin-ceph')
  expect(error!.says.includes(`ceph mon remove ${name}`)).toBe(hasMonitor)

  const [join, setup] = await followSteps(error!.says)
  expect(join!.title, visibleText(join!)).toContain(`${name} joined cluster`)
  expect(visibleText(setup!)).not.toContain('Usable space: 0 B')
  expect(visibleText(setup!)).toMatch(new RegExp(`Down on ${name}, .*ceph-volume lvm activate --all`))
  expect(proof.effects.filter(({ call }) => /wipedisk|\/ceph\/osd/.test(call))).toEqual([])

  await cluster().clock.sleep(600)
  expect(await run('ceph status')).toMatchObject({ state: 'ok' })
  expect(ceph.osds.filter((osd) => osdsBefore.includes(osd) && osd.isUp)).toHaveLength(2 * nodeCount)
  expect(ceph.quorum.toSorted()).toEqual(['pve1', 'pve2', 'pve3'])
  expect(ceph.managers).toHaveLength(3)
  expect(await run('vm start plain')).toMatchObject({ state: 'ok' })
  expect(node(name).processes.has(200)).toBe(true)
})

story('each command on the way says what is missing, and none offers to wipe a kept disk', async () => {
  await openCeph(3)

  // A member that only corosync has lost still shows its certificate, and must not be deleted.
  await proof.whilePaused(async () => {
    Object.assign(node('pve3'), { member: false, isolated: true })
    expect((await run('cluster join {pve3}')).error?.says).toContain('pve3 is not dead')
    Object.assign(node('pve3'), { member: true, isolated: false })
  })

  cutPower(cluster(), node('pve3'))
  await cluster().clock.sleep(300)
  const removal = await run('cluster remove pve3 unplugged:yes')
  expect(removal.error).toMatchObject({ code: 'leave-ceph-copies', says: expect.stringContaining('cluster join') })

  // The old monitor cannot be removed while Ceph has no quorum.
  await reinstallNode(cluster(), node('pve3'))
  setMonitorBlocked(cluster(), node('pve2'), true)
  expect((await run('cluster join {pve3}')).error?.says).toContain('Ceph does not answer')
  setMonitorBlocked(cluster(), node('pve2'), false)
  await proof.settle()

  await proof.bot.say('admin', `cluster unir ${node('pve3').ip}`, 'es')
  const spanish = await proof.bot.card(({ error }) => error !== undefined, 'the steps in Spanish', 'es')
  expect(spanish.message.error!.says).toMatch(/`pvecm delnode pve3`.*`ceph mon remove pve3`/)
  expect(spanish.message.error!.says.length).toBeLessThan(750)

  removeMember(cluster(), node('pve1'), 'pve3')
  await proof.settle()
  await run('cluster join {pve3}')
  await proof.settle()
  const { error } = await run('ceph setup')
  expect(error).toMatchObject({ code: 'ceph-monitor-lost', says: expect.stringContaining('`ceph mon remove pve3`') })

  removeMonitor(cluster(), node('pve1'), 'pve3')
  await proof.settle()
  await run('ceph setup disks:pve3:sdb wipe:yes')
  expect(proof.effects.filter(({ call }) => /wipedisk|\/ceph\/osd/.test(call))).toEqual([])
  expect(await run('ceph setup')).toMatchObject({ state: 'warning', text: expect.stringContaining('osd.4, osd.5') })
})
