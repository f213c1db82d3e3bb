import { z } from 'zod'
import { describeRedundancy } from '../../src/cluster/ceph/redundancy.ts'
import { Replacement } from '../../src/cluster/ceph/replace/replacement.ts'
import { readOsdFacts } from '../../src/cluster/ceph/replace/safety.ts'
import {
  addOsd,
  destroyOsd,
  markOut,
  restoreOsd,
  stopOsd,
  waitForNewDisk,
  waitUntilDrained,
  waitUntilWhole,
} from '../../src/cluster/ceph/replace/steps.ts'
import { type ChosenDisk, describeDisk } from '../../src/cluster/ceph/setup/disks.ts'
import { createOsdNeed } from '../../src/cluster/ceph/setup/osds.ts'
import type { Field } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { formatSize } from '../../src/core/values/args.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** Replaces the disk of an OSD, and ends when all data has all its copies again. */
export default defineWorker({
  payload: Replacement.extend({ hasRoot: z.boolean() }),
  needs: [
    createOsdNeed,
    { rootOnly: 'DELETE /nodes/{node}/ceph/osd/{osdid}' },
    { path: '/', privileges: ['Sys.Audit', 'Sys.Modify'] },
  ],
  needsRoot: ({ hasRoot }) => hasRoot,
  needsPerson: ({ hasRoot, customBucket, newDisk }) =>
    !hasRoot || customBucket !== undefined || newDisk === 'to-be-inserted',
  locks: () => ['ceph'],
  unstoppable: true,
  text: {
    en: {
      steps: {
        addFirst: 'Create the new OSD first',
        out: 'Mark the OSD out',
        drain: 'Wait until its data is on other OSDs',
        stop: 'Stop the OSD',
        destroy: 'Destroy the OSD',
        insert: 'Wait for the new disk',
        osd: 'Create the new OSD',
        place: 'Put the new OSD into the CRUSH bucket of the old one',
        recover: 'Wait until all copies are in place',
      },
      done: 'osd.{osdId} on {node} replaced: all data has all its copies',
      words: {
        swap: 'Swap the disk of osd.{osdId} in {node} now',
        swapHow: 'Insert an empty disk of at least {size}, without partitions. The job continues by itself.',
        swapClass: 'It must suit the device class {deviceClass}.',
        found: 'New disk found in {node}: {disk}',
        oldDisk: 'Old disk',
        newDisk: 'New disk',
        takeOut: '{disk}: no longer in use, you can take it out.',
        kept: 'osd.{osdId} was not destroyed. It is {up} and {in}.',
        destroyed: 'The old osd.{osdId} is destroyed. `ceph setup` adds a new disk that is not an OSD yet.',
        added: 'The new disk stays in Ceph.',
      },
    },
    es: {
      steps: {
        addFirst: 'Crear primero el OSD nuevo',
        out: 'Marcar el OSD como out',
        drain: 'Esperar a que sus datos estén en otros OSD',
        stop: 'Detener el OSD',
        destroy: 'Destruir el OSD',
        insert: 'Esperar el disco nuevo',
        osd: 'Crear el OSD nuevo',
        place: 'Poner el OSD nuevo en el bucket CRUSH del anterior',
        recover: 'Esperar a que todas las copias estén en su lugar',
      },
      done: 'osd.{osdId} de {node} reemplazado: todos los datos tienen todas sus copias',
      words: {
        swap: 'Cambia ahora el disco de osd.{osdId} en {node}',
        swapHow: 'Inserta un disco vacío de al menos {size}, sin particiones. El trabajo continúa solo.',
        swapClass: 'Debe corresponder a la clase de dispositivo {deviceClass}.',
        found: 'Disco nuevo encontrado en {node}: {disk}',
        oldDisk: 'Disco anterior',
        newDisk: 'Disco nuevo',
        takeOut: '{disk}: ya no se usa, puedes retirarlo.',
        kept: 'osd.{osdId} no se destruyó. Estado: {up}, {in}.',
        destroyed: 'El osd.{osdId} anterior está destruido. `ceph setup` agrega un disco nuevo que aún no sea un OSD.',
        added: 'El disco nuevo queda en Ceph.',
      },
    },
  },
  async run(context) {
    const { payload, step, say, says, shows } = context
    const { osdId, node, method, oldDisk, newDisk } = payload
    const oldDiskFields: Field[] = []
    if (oldDisk !== 'not-detected')
      oldDiskFields.push({ name: say('oldDisk'), value: say('takeOut', { disk: describeDisk(oldDisk) }) })

    if (method === 'add-first') await addNewDisk('addFirst')
    await markOut(context)
    if (method !== 'fewer-copies') await step('drain', () => waitUntilDrained(context))
    await step('stop', () => stopOsd(context))
    await destroyOsd(context)
    await shows(oldDiskFields)
    if (method !== 'add-first') await addNewDisk('osd')
    const redundancy = await step('recover', () => waitUntilWhole(context))
    return { verified: known(redundancy), values: { osdId, node } }

    async function addNewDisk(stepName: 'addFirst' | 'osd'): Promise<void> {
      const disk = newDisk === 'to-be-inserted' ? await step('insert', askForDisk) : newDisk
      await shows([{ name: say('newDisk'), value: describeDisk(disk) }])
      await addOsd(context, stepName, disk)
    }

    async function askForDisk(): Promise<ChosenDisk> {
      let text = say('swapHow', { size: formatSize(payload.minSizeBytes) })
      if (payload.deviceClass) text += ` ${say('swapClass', { deviceClass: payload.deviceClass.name })}`
      await says('swap', { title: say('swap', { osdId, node }), state: 'waiting', text, fields: oldDiskFields })

      const disk = await waitForNewDisk(context)
      await says('swap', { title: say('found', { node, disk: describeDisk(disk) }), state: 'ok' })
      return disk
    }
  },
  async cleanUp(context, upids, results) {
    const hasBegun = 'out' in results || context.job.mayHaveActed
    const isDestroyed = 'destroy' in results || upids.some((upid) => upid.includes(':cephdestroyosd:'))
    if (context.payload.wasWorking && hasBegun && !isDestroyed) await restoreOsd(context)
  },
  async leftovers({ payload: { node, osdId }, proxmox, job, results, say, words }) {
    const facts = await readOsdFacts(proxmox, node)
    if (!facts) return [words.errors['ceph-not-answering'].says]

    const redundancy = describeRedundancy(facts.status, job.language)
    const osd = facts.osds.find(({ id }) => id === osdId)
    // Ceph gives the id of a destroyed OSD to the next new one.
    if (!osd || 'destroy' in results) return [say('destroyed', { osdId }), redundancy]

    const kept = say('kept', { osdId, up: osd.isUp ? 'up' : 'down', in: osd.isIn ? 'in' : 'out' })
    return 'addFirst' in results ? [kept, say('added'), redundancy] : [kept, redundancy]
  },
})
