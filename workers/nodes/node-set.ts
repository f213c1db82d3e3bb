/**
 * The job of `node set`: sets a node's Wake-on-LAN address, and chooses its package repositories.
 *
 * Proxmox's enterprise repositories need a subscription. The job enables the replacement first and disables them
 * afterwards. A `handle` is Proxmox's name for a standard repository, such as `no-subscription`.
 *
 * Each setting is a step of its own, so after a crash only those that the node does not show yet are sent. The last
 * step reads all of them again.
 */
import { z } from 'zod'
import { known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'

export default defineWorker({
  payload: z.object({
    node: z.string(),
    wakeonlan: z.string().optional(),
    repository: z.string().optional(),
    /** The handles that take the place of Ceph's enterprise repositories. */
    cephRepositories: z.array(z.string()).optional(),
    /** Enterprise repositories, by their file and their position in it. */
    disable: z.array(z.object({ path: z.string(), index: z.number() })),
  }),
  permissions: [
    readPermissions.cluster,
    { path: '/', privileges: ['Sys.Modify'] },
    { path: '/nodes/{node}', privileges: ['Sys.Modify'] },
  ],
  locks: ({ node }) => [`node:${node}`],
  text: {
    en: {
      steps: {
        wake: 'Set the Wake-on-LAN address',
        enable: 'Enable the repository',
        disable: 'Disable the enterprise repositories',
        check: 'Check the settings',
      },
      done: 'Settings of node {node} changed',
      errors: {
        'node-not-saved': {
          says: 'Proxmox accepted the change of {what}, but {node} does not show it.',
          hint: 'node check {node}',
        },
      },
    },
    es: {
      steps: {
        wake: 'Fijar la dirección de Wake-on-LAN',
        enable: 'Activar el repositorio',
        disable: 'Desactivar los repositorios enterprise',
        check: 'Comprobar los ajustes',
      },
      done: 'Ajustes del nodo {node} cambiados',
      errors: {
        'node-not-saved': {
          says: 'Proxmox aceptó el cambio de {what}, pero {node} no lo muestra.',
          hint: 'node check {node}',
        },
      },
    },
  },
  async run({ payload, proxmox, applyOnce, runStep, drills, job, userError }) {
    const { node, wakeonlan, repository, cephRepositories = [], disable } = payload

    const checks: { what: string; isDone(): Promise<boolean> }[] = []

    if (wakeonlan) {
      const isDone = async () => (await proxmox.wakeAddress(node)) === wakeonlan
      checks.push({ what: 'wakeonlan', isDone })
      await applyOnce('wake', {
        call: `PUT /nodes/${node}/config`,
        isDone,
        send: () => proxmox.setWakeAddress(node, wakeonlan),
      })
      await drills.noteWakeAddress(job.cluster, node, wakeonlan)
    }

    const handles = repository ? [repository, ...cephRepositories] : []
    for (const [i, handle] of handles.entries()) {
      const isDone = async () => (await proxmox.repositories(node)).some((entry) => entry.handle === handle && entry.on)
      const send = () => proxmox.addRepository(node, handle)
      checks.push({ what: handle, isDone })
      await applyOnce('enable', { call: `PUT /nodes/${node}/apt/repositories`, isDone, send }, i + 1)
    }

    for (const [i, { path, index }] of disable.entries()) {
      const isDone = async () =>
        !(await proxmox.enterpriseRepositories(node)).some((entry) => entry.path === path && entry.index === index)
      const send = () => proxmox.disableRepository(node, path, index)
      checks.push({ what: path, isDone })
      await applyOnce('disable', { call: `POST /nodes/${node}/apt/repositories`, id: path, isDone, send }, i + 1)
    }

    return runStep('check', async () => {
      for (const { what, isDone } of checks) {
        if (!(await isDone())) throw userError('node-not-saved', { node, what })
      }
      return { verified: known(checks.map(({ what }) => what)), values: { node } }
    })
  },
})
