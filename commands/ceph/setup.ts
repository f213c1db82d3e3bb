/**
 * The `ceph setup` command, which sets up Ceph, completes an interrupted setup, or adds new disks and nodes.
 *
 * A working Ceph needs its packages, monitors, an OSD (storage daemon) for each disk, and a pool. This file works out
 * which of these are missing and shows them to the user, and workers/ceph/ceph-setup.ts creates them.
 *
 * An API token isn't allowed to install the packages or create OSDs. If no worker process has the root password, the
 * job shows shell commands for the user to paste instead. A disk that contains data is only used with `wipe:yes` and an
 * approval.
 */

import { z } from 'zod'
import { layoutArgs, readLayoutArgs } from '../../src/cluster/ceph/setup/arguments.ts'
import {
  describeKeptOsds,
  describeLosses,
  describeSpace,
  findRisks,
  findShortages,
  listDisks,
  osdsAfter,
} from '../../src/cluster/ceph/setup/assess.ts'
import { isFullySetUp, listRootNodes, planLayout } from '../../src/cluster/ceph/setup/layout.ts'
import { chooseInstallOptions, installLine } from '../../src/cluster/ceph/setup/packages.ts'
import { chooseRelease } from '../../src/cluster/ceph/setup/release.ts'
import { setupLines } from '../../src/cluster/ceph/setup/services.ts'
import { readSurvey } from '../../src/cluster/ceph/setup/survey.ts'
import { previewHostDisks } from '../../src/cluster/guests/guards/host-disks.ts'
import { listCephRepositoryWarnings } from '../../src/cluster/hosts/packages/repositories.ts'
import { requireRootAccess } from '../../src/cluster/nodes/root-access.ts'
import { answer, defineCommand, planJob } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { allNodes } from '../../src/core/work/subjects.ts'
import cephSetup from '../../workers/ceph/ceph-setup.ts'
import { examples, phrases, text } from './setup.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  alsoNeeds: ['approval-for-some-plans'],
  subjects: { changes: ['ceph', 'storage:{name}'], uses: ['member:*', allNodes] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [cephSetup],
  args: z.object({
    name: arg.word().optional(),
    ...layoutArgs,
    wipe: arg.boolean().prefault('no'),
    release: arg.word().optional(),
  }),
  positionals: ['name'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, caller, strings, services, translate, signal } = context
    const texts = strings.cephSetup
    const request = { ...readLayoutArgs(args), storage: args.name, release: args.release, mayWipe: args.wipe }
    // Inspect the nodes' disks, networks and Ceph services. `layout` then lists what has to be created, and where.
    const survey = await readSurvey(proxmox, cluster, request.nodes, signal)
    const layout = planLayout(survey, request)
    const { storage, network, disks, installNodes } = layout
    // If any OSDs are down although their disks are still present, explain how to start them again.
    const keptOsds = describeKeptOsds(survey, texts)
    if (isFullySetUp(layout)) {
      const title = translate('complete', { storage })
      return keptOsds.length > 0 ? answer({ title, state: 'warning', text: keptOsds.join('\n') }) : answer({ title })
    }

    const [hasRoot, release, diskWarnings] = await Promise.all([
      services.hasRootWorker(cluster),
      chooseRelease(proxmox, survey, request.release, { signal }),
      previewHostDisks(context, disks),
    ])
    // If the job will log in as root, check now that the login works on the nodes that need it.
    if (hasRoot) await requireRootAccess(services, cluster, listRootNodes(layout), signal)
    const installOptions = await chooseInstallOptions(proxmox, installNodes, release, { signal })

    const osds = osdsAfter(survey, disks)
    const disksToWipe = disks.filter(({ hasData }) => hasData)

    const warnings = [...keptOsds, ...findShortages(survey, osds, texts), ...findRisks(survey, disks, network, texts)]
    if (disks.length > 0) warnings.unshift(translate('overwrites'), ...diskWarnings)
    if (disksToWipe.length > 0) warnings.unshift(translate('wipes', { disks: listDisks(disksToWipe) }))
    warnings.push(...(await listCephRepositoryWarnings(proxmox, installNodes, caller.language, { signal })))
    if (!hasRoot) warnings.push(texts.byPaste)

    return planJob(cephSetup.job({ request, confirmedDisks: disks, confirmedRelease: release, hasRoot }), {
      title: translate('title', { storage }),
      running: translate('running', { storage }),
      node: layout.firstNode,
      risk: disksToWipe.length > 0 ? 'destroys' : 'endangers',
      fields: [
        { name: translate('disks'), value: listDisks(disks) },
        describeSpace(osds, texts),
        ...describeLosses(survey, osds, texts),
        { name: texts.fields.network, value: network },
        { name: translate('monitors'), value: layout.monitorNodes.join(', ') },
        {
          name: translate('packages'),
          value: installNodes.length > 0 ? `${installNodes.join(', ')}: ${installLine(installOptions)}` : '',
        },
      ].filter(({ value }) => value !== ''),
      warnings,
      explain: {
        shell: setupLines(layout, installOptions),
        clicks: [translate('clickInstall'), translate('clickDaemons'), translate('clickOsds'), translate('clickPool')],
      },
      state: layout,
    })
  },
})
