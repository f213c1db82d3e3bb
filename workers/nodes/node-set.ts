import { z } from 'zod'
import { reads } from '../../src/core/needs.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** Sets the Wake-on-LAN address and the package repository of a node. */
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
  needs: [
    reads.cluster,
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
      },
      done: 'Settings of node {node} changed',
    },
    es: {
      steps: {
        wake: 'Fijar la dirección de Wake-on-LAN',
        enable: 'Activar el repositorio',
        disable: 'Desactivar los repositorios enterprise',
      },
      done: 'Ajustes del nodo {node} cambiados',
    },
  },
  async run({ payload, proxmox, change, drills, job }) {
    const { node, wakeonlan, repository, cephRepositories = [], disable } = payload

    if (wakeonlan) {
      await change('wake', {
        call: `PUT /nodes/${node}/config`,
        isDone: async () => (await proxmox.wakeAddress(node)) === wakeonlan,
        send: () => proxmox.setWakeAddress(node, wakeonlan),
      })
      await drills.noteWakeAddress(job.cluster, node, wakeonlan)
    }

    const handles = repository ? [repository, ...cephRepositories] : []
    for (const [i, handle] of handles.entries()) {
      const isDone = async () => (await proxmox.repositories(node)).some((entry) => entry.handle === handle && entry.on)
      const send = () => proxmox.addRepository(node, handle)
      await change('enable', { call: `PUT /nodes/${node}/apt/repositories`, isDone, send }, i + 1)
    }

    for (const [i, { path, index }] of disable.entries()) {
      const isDone = async () =>
        !(await proxmox.enterpriseRepositories(node)).some((entry) => entry.path === path && entry.index === index)
      const send = () => proxmox.disableRepository(node, path, index)
      await change('disable', { call: `POST /nodes/${node}/apt/repositories`, id: path, isDone, send }, i + 1)
    }

    return { values: { node } }
  },
})
