/**
 * The job of `ceph setup`: creates what is missing of Ceph, Proxmox's distributed storage.
 *
 * The order is packages, configuration, monitors (which keep Ceph's state), managers, OSDs (one daemon for each disk),
 * and a pool with its storage. Nothing of Ceph is removed, so a failed setup can be ordered again. Only disks that were
 * confirmed as holding data are wiped.
 *
 * The first step stores the list of what is missing. After a crash the job goes through that same list, where each node
 * and disk has its own iteration of a step, and continues with the first that is unfinished.
 */
import { z } from 'zod'
import { listCountedChecks } from '../../src/cluster/ceph/problems.ts'
import { setupCommand } from '../../src/cluster/ceph/setup/arguments.ts'
import { describeKeptOsds } from '../../src/cluster/ceph/setup/assess.ts'
import { ChosenDisk, describeDisk, isSameDisk } from '../../src/cluster/ceph/setup/disks.ts'
import { planLayout, SetupRequest } from '../../src/cluster/ceph/setup/layout.ts'
import { createOsd, createOsdPermission, wipeDisk } from '../../src/cluster/ceph/setup/osds.ts'
import { chooseInstallOptions, installCeph } from '../../src/cluster/ceph/setup/packages.ts'
import { chooseRelease } from '../../src/cluster/ceph/setup/release.ts'
import {
  addStorage,
  createManager,
  createMonitor,
  createPool,
  initCeph,
} from '../../src/cluster/ceph/setup/services.ts'
import { readSurvey } from '../../src/cluster/ceph/setup/survey.ts'
import { readStatus, startTimeoutMs, waitForCeph } from '../../src/cluster/ceph/setup/wait.ts'
import { terminalPermission } from '../../src/cluster/hosts/packages/install-packages.ts'
import { installErrors } from '../../src/cluster/hosts/packages/texts.ts'
import { checkEveryNode } from '../../src/cluster/storage/storage-reach.ts'
import { UserError } from '../../src/core/errors.ts'
import { known, observe } from '../../src/core/observed.ts'
import { requestEach } from '../../src/core/parallel.ts'
import { defineWorker } from '../../src/core/worker.ts'

const setupEvents = ['ceph.unhealthy', 'ceph.unavailable', 'ceph.degraded', 'ceph.mon-down', 'ceph.osd-down']
const setupTimeoutMs = 3600_000

export default defineWorker({
  payload: z.object({
    request: SetupRequest,
    /** A blueprint cannot see the disks of hosts that have not joined yet, so it confirms any that are empty. */
    confirmedDisks: z.union([z.array(ChosenDisk), z.literal('any-empty')]),
    /** Without it the job chooses the release, as it must for hosts that have not joined yet. */
    confirmedRelease: z.string().optional(),
    hasRoot: z.boolean(),
  }),
  permissions: [
    terminalPermission,
    createOsdPermission,
    { rootOnly: 'PUT /nodes/{node}/disks/wipedisk' },
    { path: '/', privileges: ['Sys.Audit', 'Sys.Modify'] },
    { path: '/storage', privileges: ['Datastore.Allocate', 'Datastore.Audit'] },
  ],
  needsRoot: ({ hasRoot }) => hasRoot,
  needsPerson: ({ hasRoot }) => !hasRoot,
  // No other job may reboot a node while it gets its packages and OSDs.
  interruptible: true,
  pointOfNoReturn: 'pool',
  locks({ confirmedDisks }) {
    const disks = confirmedDisks === 'any-empty' ? [] : confirmedDisks
    return ['ceph', 'cluster', ...new Set(disks.map(({ node }) => `node:${node}`))]
  },
  unstoppable: true,
  text: {
    en: {
      steps: {
        check: 'Check nodes, disks and network',
        install: 'Install the packages',
        init: 'Create the configuration',
        monitor: 'Create the monitors',
        manager: 'Create the managers',
        wipe: 'Wipe the approved disks',
        osd: 'Create the OSDs',
        pool: 'Create the pool and its storage',
        verify: 'Check the storage on every node',
      },
      done: 'Ceph storage {storage} set up: {upCount} of {osdCount} OSDs up',
      strings: {
        reports: 'Ceph reports: {checks}. See `ceph status`.',
        installed: 'Ceph is installed on {nodes}. Repeating the command continues with what is missing.',
        unknown: 'It is unknown whether Ceph is installed on {nodes}: no answer.',
        created: 'Monitors: {monitorCount}. OSDs: {osdCount}.',
      },
      errors: installErrors.en,
    },
    es: {
      steps: {
        check: 'Revisar nodos, discos y red',
        install: 'Instalar los paquetes',
        init: 'Crear la configuración',
        monitor: 'Crear los monitores',
        manager: 'Crear los managers',
        wipe: 'Borrar los discos aprobados',
        osd: 'Crear los OSD',
        pool: 'Crear el pool y su almacenamiento',
        verify: 'Revisar el almacenamiento en cada nodo',
      },
      done: 'Almacenamiento Ceph {storage} instalado: {upCount} de {osdCount} OSD activos',
      strings: {
        reports: 'Ceph informa: {checks}. Mira `ceph status`.',
        installed: 'Ceph está instalado en {nodes}. Si repites el comando, continúa con lo que falta.',
        unknown: 'No se sabe si Ceph está instalado en {nodes}: no hay respuesta.',
        created: 'Monitores: {monitorCount}. OSD: {osdCount}.',
      },
      errors: installErrors.es,
    },
  },
  async run(context) {
    const { payload, proxmox, job, runStep, translate, signal } = context
    const { request, confirmedDisks, confirmedRelease } = payload
    // Earlier releases stored this step without `keptOsds`.
    const {
      layout,
      installOptions,
      keptOsds = [],
    } = await runStep('check', async () => {
      const survey = await readSurvey(proxmox, job.cluster, request.nodes, signal)
      const layout = planLayout(survey, request)
      const unconfirmedDisk = layout.disks.find((disk) => !isConfirmed(disk, confirmedDisks))
      if (unconfirmedDisk)
        throw new UserError('ceph-disk-changed', { node: unconfirmedDisk.node, disk: describeDisk(unconfirmedDisk) })

      const release = await chooseRelease(proxmox, survey, confirmedRelease ?? request.release)
      const installOptions = await chooseInstallOptions(proxmox, layout.installNodes, release)
      return { layout, installOptions, keptOsds: describeKeptOsds(survey, context.strings.cephSetup) }
    })
    const { storage, disks } = layout

    await installCeph(context, layout.installNodes, installOptions, setupCommand(request))

    // A new Ceph is unhealthy until it has its OSDs.
    if (layout.monitorNodes.length > 0) await context.expectChanges([{ kinds: setupEvents }], { forMs: setupTimeoutMs })
    if (layout.needsInit) await initCeph(context, layout)

    for (const [index, node] of layout.monitorNodes.entries()) await createMonitor(context, node, index + 1)
    for (const [index, node] of layout.managerNodes.entries()) await createManager(context, node, index + 1)

    const disksWithData = disks.filter(({ hasData }) => hasData)
    for (const [index, disk] of disksWithData.entries()) await wipeDisk(context, disk, index + 1)
    for (const [index, disk] of disks.entries()) await createOsd(context, 'osd', disk, index + 1)

    if (layout.storageStep === 'create-pool') await createPool(context, layout)
    if (layout.storageStep === 'add-storage') await addStorage(context, layout)

    return runStep('verify', async () => {
      const { fields, warnings } = await checkEveryNode(storage, context)
      const status = await waitForCeph(context, startTimeoutMs, () => readStatus(proxmox, layout.firstNode))
      if (!status) throw new UserError('ceph-not-answering')

      const checks = listCountedChecks(status).map(({ message }) => message)

      if (status.upOsdCount < status.osdCount) warnings.push(...keptOsds)
      if (checks.length > 0) warnings.push(translate('reports', { checks: checks.join('; ') }))
      return {
        verified: known(status.health),
        values: { storage, upCount: status.upOsdCount, osdCount: status.osdCount },
        fields,
        warnings,
      }
    })
  },
  async leftovers({ proxmox, results, translate }) {
    if (!results.has('check')) return []

    // The cluster lists the versions of Ceph only once it is initialized, so each node is asked.
    const { members } = await proxmox.clusterStatus()
    const names = members.map(({ name }) => name).sort()
    const nodes = await requestEach(names, async (name) => ({
      name,
      ceph: await observe(proxmox.cephState(name)),
    }))

    const lines: string[] = []
    const installed = nodes.filter(({ ceph }) => ceph.isKnown && ceph.value.state !== 'not-installed')
    if (installed.length > 0)
      lines.push(translate('installed', { nodes: installed.map(({ name }) => name).join(', ') }))
    const unread = nodes.filter(({ ceph }) => !ceph.isKnown)
    if (unread.length > 0) lines.push(translate('unknown', { nodes: unread.map(({ name }) => name).join(', ') }))
    const status = nodes
      .flatMap(({ ceph }) => (ceph.isKnown ? [ceph.value] : []))
      .find((ceph) => ceph.state === 'running')?.status
    if (status) lines.push(translate('created', { monitorCount: status.monitors.length, osdCount: status.osdCount }))
    return lines
  },
})

function isConfirmed(disk: ChosenDisk, confirmed: ChosenDisk[] | 'any-empty'): boolean {
  if (confirmed === 'any-empty') return !disk.hasData

  // A disk that was confirmed as empty must not be wiped if it has data by now.
  return confirmed.some((confirmedDisk) => isSameDisk(confirmedDisk, disk) && (confirmedDisk.hasData || !disk.hasData))
}
