/** What the card says when a change of a node fails halfway. */
import { expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { openSituation, type SituationName } from '../../proof/situations.ts'
import { isWholeRun } from '../../sample.ts'

async function open(situation: SituationName) {
  const proof = await openSituation(situation)
  onTestFinished(() => proof.close())
  proof.tempo = 50
  await proof.startWorker()

  const run = async (line: string) => (await proof.endOf((await proof.order(line)).id)).message
  return { proof, run, cluster: proof.installation.sim.cluster }
}

const leftOf = ({ fields }: Message) => fields?.find(({ name }) => name === 'Left on the cluster')?.value

test('a failed network reload names its cause, each node that has saved the change, and how to undo it', async () => {
  const { run, cluster } = await open('in order')
  delete cluster.nodes[1]!.pendingInterfaces
  cluster.nodes[2]!.interfaces.push({
    iface: 'vmbr9',
    type: 'bridge',
    method: 'manual',
    bridge_ports: 'eno9',
    priority: 9,
  })

  const card = await run('node network pve2,pve3 vmbr1 type:bridge')

  expect(card.error?.raw, JSON.stringify(card)).toContain('bridge port eno9 does not exist')
  for (const node of ['pve2', 'pve3']) {
    expect(leftOf(card)).toContain(`The change of vmbr1 is saved on ${node} and may be active.`)
    expect(leftOf(card)).toContain(`node network ${node} vmbr1 remove:true`)
  }
})

test('a rescue that the node’s return ends names the guest that was moved, with its start line', async () => {
  const { proof, run, cluster } = await open('a node is dead')
  const { guests } = cluster.nodes[1]!.config
  guests.set(101, { ...structuredClone(guests.get(100)!), vmid: 101 })
  for (const { volumes } of cluster.shared.values()) {
    const disk = volumes.find(({ name }) => name.includes('vm-100-'))
    if (disk) volumes.push({ ...disk, name: disk.name.replaceAll('100', '101'), vmid: 101 })
  }
  const { paste } = proof
  proof.paste = (line) => {
    if (proof.pastedLines.size > 0) return
    paste(line)
    powerOn(cluster, cluster.nodes[0]!)
  }

  const card = await run('node rescue pve1 target:pve2 guests:100,101')

  expect(card.error?.code, JSON.stringify(card)).toBe('node-returned')
  expect(leftOf(card)).toMatch(/^VM 100 .*now belongs to pve2. To start it: vm start 100\n/)
  expect(leftOf(card)).not.toContain('101')
})

// Each request to the dead host waits for its real timeout.
test.runIf(isWholeRun)('a join by address names a host that the cluster lists but that has died', async () => {
  const { run, cluster } = await open('a first node')
  cluster.listeners.add((event) => {
    const hasJoined = event.kind === 'task' && event.task.type === 'clusterjoin' && event.task.endtime !== undefined
    if (hasJoined) cutPower(cluster, event.node)
  })

  expect(leftOf(await run('cluster join {pve2}'))).toMatch(/^[^:]*pve2/)
})
