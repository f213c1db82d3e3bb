/**
 * The worker for `node set`, which sets a node's Wake-on-LAN address and selects its package repositories.
 *
 * Proxmox's enterprise repositories need a subscription. To switch away from them, the job first enables the
 * replacement and then disables the enterprise ones. A "handle" is Proxmox's name for a standard repository, such as
 * `no-subscription`.
 *
 * Each setting is applied separately, so after a crash we only send those that the node doesn't have yet. The last step
 * verifies them all.
 */
import { z } from 'zod'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './node-set.text.ts'

const NodeChange = z.object({
  node: z.string(),
  /** The handles of the repositories that replace Ceph's enterprise repositories. */
  cephRepositories: z.array(z.string()).optional(),
  /** The enterprise repositories to disable, each identified by its file and its position in that file. */
  disable: z.array(z.object({ path: z.string(), index: z.number() })),
})

export default defineWorker({
  payload: NodeChange.extend({
    /** The MAC address for Wake-on-LAN. */
    wakeonlan: z.string().optional(),
    /** The handle of the repository to enable. */
    repository: z.string().optional(),
    /** Other nodes that get the same repository. */
    others: z.array(NodeChange).optional(),
  }),
  permissions: [
    readPermissions.cluster,
    { path: '/', privileges: ['Sys.Modify'] },
    { path: '/nodes/{node}', privileges: ['Sys.Modify'] },
  ],
  locks: (payload) => [payload, ...(payload.others ?? [])].map(({ node }) => `node:${node}`),
  text,
  steps: ['wake', 'enable', 'disable', 'check'],
  async run({ payload, proxmox, step, powerDevices, job, translate, userError }) {
    const { node, wakeonlan, repository, others = [] } = payload
    const changes = [payload, ...others]

    // Collect each setting's check as we go, so that the last step can run them all again.
    const checks: { node: string; what: string; isDone(): Promise<boolean> }[] = []

    if (wakeonlan) {
      const isDone = async () => (await proxmox.wakeAddress(node)) === wakeonlan
      checks.push({ node, what: 'wakeonlan', isDone })
      await step.change('wake', {
        call: `PUT /nodes/${node}/config`,
        isDone,
        send: () => proxmox.setWakeAddress(node, wakeonlan),
      })
      await powerDevices.noteWakeAddress(job.cluster, node, wakeonlan)
    }

    // Enable the replacement repositories on every node, and only then disable the enterprise ones.
    const handles = changes.flatMap(({ node, cephRepositories = [] }) =>
      repository ? [repository, ...cephRepositories].map((handle) => ({ node, handle })) : [],
    )
    for (const [i, { node, handle }] of handles.entries()) {
      const isDone = async () => (await proxmox.repositories(node)).some((entry) => entry.handle === handle && entry.on)
      const send = () => proxmox.addRepository(node, handle)
      checks.push({ node, what: handle, isDone })
      await step.change('enable', { call: `PUT /nodes/${node}/apt/repositories`, isDone, send }, i + 1)
    }

    const repositoriesToDisable = changes.flatMap(({ node, disable }) => disable.map((entry) => ({ node, ...entry })))
    for (const [i, { node, path, index }] of repositoriesToDisable.entries()) {
      const isDone = async () =>
        !(await proxmox.enterpriseRepositories(node)).some((entry) => entry.path === path && entry.index === index)
      const send = () => proxmox.disableRepository(node, path, index)
      checks.push({ node, what: path, isDone })
      await step.change('disable', { call: `POST /nodes/${node}/apt/repositories`, id: path, isDone, send }, i + 1)
    }

    return step.verify('check', async () => {
      for (const { node, what, isDone } of checks) {
        if (!(await isDone())) throw userError('node-not-saved', { node, what })
      }

      const values = { node: changes.map((change) => change.node).join(', ') }
      return others.length === 0 ? { values } : { values, title: translate('doneMany', values) }
    })
  },
})
