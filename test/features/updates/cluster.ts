/** Helpers for the tests of `node update`, which run against a simulated cluster with pending package updates. */
import { createProxmoxRoot, createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { publishUpdates } from '../../../src/simulator/model/packages.ts'
import type { RunningSim, SimOptions } from '../../../src/simulator/sim.ts'
import { addVm, waitForTask } from '../../commands/fixtures/example-cluster.ts'
import { ProofInstallation } from '../../proof/proof-installation.ts'
import { until } from '../../until.ts'

/**
 * Opens a three-node cluster with pending updates. Each node runs the first `guestsPerNode` guests of this list: a VM,
 * an HA VM that prefers the node, a container and an HA container.
 */
export async function openOutdatedCluster(guestsPerNode: number, options: SimOptions = {}) {
  const proof = await ProofInstallation.open(options, async ({ sim }) => {
    const proxmox = writerOf(sim)
    const addGuests = sim.cluster.nodes.map(async (node, i) => {
      publishUpdates(sim.cluster, node)
      node.hardware.memory *= 4 - i
      for (let k = 0; k < guestsPerNode; k++) {
        const vmid = 200 + 10 * i + k
        if (k < 2)
          await addVm(proxmox, vmid, `vm${vmid}`, { node: node.name, running: true, config: { scsi0: 'Storage:1' } })
        else {
          const ostemplate = 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst'
          await waitForTask(
            proxmox,
            await proxmox.createGuest(node.name, 'lxc', {
              vmid,
              hostname: `ct${vmid}`,
              storage: 'Storage',
              ostemplate,
            }),
          )
          await waitForTask(proxmox, await proxmox.guestPower({ node: node.name, kind: 'lxc', vmid }, 'start'))
        }
        const type = k < 2 ? 'vm' : 'ct'
        const sid = `${type}:${vmid}`
        const { resources, rules } = node.config.ha
        if (k % 2 === 1) resources.set(sid, { sid, type, keys: { state: 'started' } })
        if (k === 1)
          rules.set(node.name, {
            rule: node.name,
            type: 'node-affinity',
            order: i + 1,
            keys: { resources: sid, nodes: node.name },
          })
      }
    })
    await Promise.all(addGuests)
    await proxmox.close()
  })
  proof.tempo = 20
  await proof.settle()
  return proof
}

export const writerOf = ({ endpoints, token, ca }: RunningSim) =>
  createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })

export const rootOf = ({ endpoints, root, fingerprints }: RunningSim) =>
  createProxmoxRoot({ cluster: 'main', endpoints, auth: { root }, tls: { fingerprints } })

/** Returns the VMIDs of the running guests, as one list per node. */
export const placesOf = (proof: ProofInstallation) =>
  proof.installation.sim.cluster.nodes.map(({ processes }) => [...processes.keys()].sort())

/** Returns the nodes that were told to reboot, in order. */
export const rebootsOf = (proof: ProofInstallation) =>
  proof.effects.filter(({ params }) => params.command === 'reboot').map(({ call }) => call.split('/')[2])

/** Runs a command in a node's root shell as an admin would, answering yes to any questions. */
export async function paste(proof: ProofInstallation, node: string, line: string) {
  const root = rootOf(proof.installation.sim)
  const terminal = await root.openTerminal(node, { command: 'login' })
  await until(async () => terminal.output.endsWith('# '), 'a prompt')
  terminal.clear()
  terminal.typeLine(line)
  while ((await terminal.waitForOutput(30_000)) === 'output' && !terminal.output.endsWith('# ')) {
    if (/[?\]] $/.test(terminal.output)) terminal.typeLine('y')
  }
  terminal.close()
  await root.close()
}

/** Presses "Retry" on a job's chat message, confirms and approves, and returns that message once the job has ended. */
export async function resume(proof: ProofInstallation, id: string) {
  await proof.bot.click('admin', id, 'retry')
  await until(async () => (await proof.card(id)).message.state === 'waiting', 'the new plan')
  return (await proof.endOf(id)).message
}

/**
 * Cancels a job. The cluster's clock is paused until the worker has noticed, because a reboot could otherwise finish
 * before the click arrives.
 */
export function cancelAtOnce(proof: ProofInstallation, id: string): Promise<void> {
  return proof.whilePaused(async () => {
    await proof.bot.click('admin', id, 'cancel')
    await until(async () => (await proof.card(id)).message.text?.includes('asked to cancel'), 'the cancel')
  })
}
