/**
 * The `ceph osd replace` command, which replaces the disk of an OSD (Ceph's per-disk daemon).
 *
 * `planReplacement` chooses the method that keeps the data safest:
 * - `move-first`: Ceph moves the data to the other OSDs before the old one is destroyed.
 * - `add-first`: the new disk is added and receives the data before the old OSD is destroyed.
 * - `fewer-copies`: neither is possible, so one copy of the data is missing until the new disk is filled.
 *
 * Proxmox only lets root@pam create and destroy OSDs. If no worker process has the root password,
 * workers/ceph/ceph-osd-replace.ts shows shell commands for the user to paste instead.
 */

import { z } from 'zod'
import { planReplacement, type Replacement } from '../../../src/cluster/ceph/replace/replacement.ts'
import { destroyOsdLine, placeOsdLine } from '../../../src/cluster/ceph/replace/steps.ts'
import { describeDisk } from '../../../src/cluster/ceph/setup/disks.ts'
import { createOsdLine } from '../../../src/cluster/ceph/setup/osds.ts'
import { previewHostDisks } from '../../../src/cluster/guests/guards/host-disks.ts'
import { requireRootAccess } from '../../../src/cluster/nodes/root-access.ts'
import { defineCommand, planJob } from '../../../src/core/command.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { arg, formatSize } from '../../../src/core/values/args.ts'
import cephOsdReplace from '../../../workers/ceph/ceph-osd-replace.ts'

export default defineCommand({
  aliases: { es: ['reemplazar'] },
  role: 'admin',
  risk: 'destroys',
  subjects: { changes: ['ceph'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests],
  workers: [cephOsdReplace],
  args: z.object({ osd: arg.word(), disk: arg.text().optional() }),
  positionals: ['osd', 'disk'],
  text: {
    en: {
      summary: 'Replace the disk of an OSD, whether it still works or has failed',
      act: "Replace an OSD's disk",
      args: {
        osd: 'The OSD: 2 or osd.2',
        disk: 'New disk in the same node: sdc. Default: an empty one, or the next one that you insert',
      },
      strings: {
        title: 'Replace osd.{osdId} on {node}',
        running: 'Replacing osd.{osdId} on {node}',
        oldDisk: 'Old disk',
        newDisk: 'New disk',
        notDetected: 'not detected by the node',
        toBeInserted: 'the next empty disk of at least {size}; the job tells you when to insert it',
        'move-first':
          'Ceph first copies the data to the other OSDs, which can take hours. The OSD is destroyed only after that.',
        'add-first':
          'To keep the data safe, Ceph first copies it to the new disk, which can take hours. The OSD is destroyed only after that.',
        'fewer-copies':
          'No other OSD can take the data, so one copy is missing until the new disk is filled. Another failure in that time stops the disks of guests. If {node} has a free slot, insert the new disk first and repeat this command.',
        overwrites:
          'The old disk is wiped and the new one overwritten. The new OSD has no encryption and no separate DB or WAL disk.',
        keepsClass: 'A CRUSH rule chooses by device class, so the new OSD gets the class {deviceClass}.',
        customBucket:
          'osd.{osdId} is in the CRUSH bucket {bucket}, where Proxmox can neither destroy nor create an OSD. The job shows the lines to paste for that in its thread.',
        clickRemove: '{node} → Ceph → OSD → osd.{osdId}: "Out", wait for the recovery, "Stop", then More → "Destroy"',
        clickCreate: '{node} → Ceph → OSD → "Create: OSD"',
      },
    },
    es: {
      summary: 'Reemplazar el disco de un OSD, tanto si aún funciona como si falló',
      act: 'Cambiar disco de un OSD',
      args: {
        osd: 'El OSD: 2 u osd.2',
        disk: 'Disco nuevo del mismo nodo: sdc. Por defecto: uno vacío, o el próximo que insertes',
      },
      strings: {
        title: 'Reemplazar osd.{osdId} de {node}',
        running: 'Reemplazando osd.{osdId} de {node}',
        oldDisk: 'Disco anterior',
        newDisk: 'Disco nuevo',
        notDetected: 'el nodo no lo detecta',
        toBeInserted: 'el próximo disco vacío de al menos {size}; el trabajo te avisa cuándo insertarlo',
        'move-first':
          'Ceph primero copia los datos a los demás OSD, lo que puede tardar horas. El OSD se destruye solo después.',
        'add-first':
          'Para proteger los datos, Ceph primero los copia al disco nuevo, lo que puede tardar horas. El OSD se destruye solo después.',
        'fewer-copies':
          'Ningún otro OSD puede recibir los datos, así que falta una copia hasta que se llene el disco nuevo. Otra falla en ese tiempo detiene los discos de los guests. Si {node} tiene una bahía libre, inserta primero el disco nuevo y repite este comando.',
        overwrites:
          'El disco anterior se borra y el nuevo se sobrescribe. El OSD nuevo no tiene cifrado ni un disco aparte para DB o WAL.',
        keepsClass:
          'Una regla CRUSH elige por clase de dispositivo, así que el OSD nuevo recibe la clase {deviceClass}.',
        customBucket:
          'osd.{osdId} está en el bucket CRUSH {bucket}, donde Proxmox no puede destruir ni crear un OSD. El trabajo muestra en su hilo las líneas que debes pegar para eso.',
        clickRemove:
          '{node} → Ceph → OSD → osd.{osdId}: «Out», espera la recuperación, «Stop» y luego More → «Destroy»',
        clickCreate: '{node} → Ceph → OSD → «Create: OSD»',
      },
    },
  },
  phrases: {
    en: [
      '(replace|swap|change|fix) (|a failed|a dead|a broken) (osd|ceph disk)',
      '(replace|swap) (|a failed|a dead|a broken) disk',
      '(replace|swap) {osd}',
    ],
    es: ['cambiar un disco dañado de ceph'],
  },
  examples: [
    { input: 'ceph osd replace 2', refuses: 'ceph-no-osds' },
    { input: 'ceph osd replace osd.2 disk:sdc', refuses: 'ceph-no-osds' },
  ],
  async plan(context) {
    const { args, proxmox, cluster, caller, strings, services, translate, signal } = context
    const [replacement, hasRoot] = await Promise.all([
      planReplacement(proxmox, args, caller.language, { signal }),
      services.hasRootWorker(cluster),
    ])
    const { osdId, node, method, oldDisk, newDisk, minSizeBytes, deviceClass, customBucket } = replacement
    if (hasRoot) await requireRootAccess(services, cluster, [node], signal)
    if (newDisk !== 'to-be-inserted') await previewHostDisks(context, [newDisk])

    const warnings = [translate(method, { node }), translate('overwrites')]
    if (deviceClass) warnings.push(translate('keepsClass', { deviceClass: deviceClass.name }))
    if (customBucket) warnings.push(translate('customBucket', { osdId, bucket: customBucket.name }))
    if (!hasRoot) warnings.push(strings.cephSetup.byPaste)

    const oldDiskText = oldDisk === 'not-detected' ? translate('notDetected') : describeDisk(oldDisk)
    const newDiskText =
      newDisk === 'to-be-inserted'
        ? translate('toBeInserted', { size: formatSize(minSizeBytes) })
        : describeDisk(newDisk)
    const clicks = [translate('clickRemove', { node, osdId }), translate('clickCreate', { node })]
    return planJob(cephOsdReplace.job({ ...replacement, hasRoot }), {
      title: translate('title', { osdId, node }),
      running: translate('running', { osdId, node }),
      node,
      fields: [
        { name: translate('oldDisk'), value: oldDiskText },
        { name: translate('newDisk'), value: newDiskText },
      ],
      warnings,
      explain: { shell: shellLines(replacement), clicks: method === 'add-first' ? clicks.toReversed() : clicks },
    })
  },
})

/** Builds the shell commands that would do the replacement by hand, for `--explain`. */
function shellLines(replacement: Replacement): string[] {
  const { osdId, node, method, newDisk, minSizeBytes, deviceClass, customBucket } = replacement
  // With `fewer-copies` the data can't move off the OSD, so only wait until it is safe to stop.
  const safetyCheck = method === 'fewer-copies' ? 'ok-to-stop' : 'safe-to-destroy'
  const removeLines = [
    `ceph osd out ${osdId}`,
    `until ceph osd ${safetyCheck} ${osdId}; do sleep 60; done`,
    `pveceph stop --service osd.${osdId}   # ${node}`,
    `${destroyOsdLine(replacement)}   # ${node}`,
  ]

  const disk = newDisk === 'to-be-inserted' ? { devpath: '/dev/DISK', sizeBytes: minSizeBytes } : newDisk
  const createLines = [`${createOsdLine(disk, deviceClass?.name)}   # ${node}`]
  if (customBucket) createLines.push(placeOsdLine('osd.NEW', disk.sizeBytes, customBucket))
  return method === 'add-first' ? [...createLines, ...removeLines] : [...removeLines, ...createLines]
}
