/**
 * The `ct create` command, which creates a container from an OS template such as debian-13 and starts it.
 * workers/guests/guest-provision.ts does the work, and first downloads the template if the node doesn't have it.
 *
 * Containers are unprivileged by default, so their root user is an ordinary user on the node. Root in a privileged
 * container can become root on the node, so creating one needs the admin role and a confirmation.
 */

import { z } from 'zod'
import { printOptions } from '../../src/cluster/guests/config/grammar.ts'
import { shellNextVmid } from '../../src/cluster/guests/create/choose-vmid.ts'
import { describeExistingGuest } from '../../src/cluster/guests/create/existing-guest.ts'
import { newGuestArgs, planNewGuest } from '../../src/cluster/guests/create/new-guest.ts'
import { findTemplate, planProvisioning } from '../../src/cluster/guests/create/provision.ts'
import type { PlanDetails } from '../../src/cluster/guests/guest-command.ts'
import { addressOptions, chooseFirewall } from '../../src/cluster/guests/network.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { quoteForShell, shellOptions } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import { newGuest } from '../../src/core/work/subjects.ts'
import guestProvision from '../../workers/guests/guest-provision.ts'
import { examples, phrases, text } from './create.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // For the help text: a privileged container needs the admin role, which `plan` enforces.
  alsoNeeds: ['admin-for-some-plans'],
  subjects: newGuest,
  // A user whose role is limited to pools must put the container in one of them with `pool:`.
  pools: ['pool'],
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [guestProvision],
  args: z.object({
    name: arg.name(),
    template: arg.template().prefault('debian'),
    node: arg.node().optional(),
    storage: arg.storage('rootdir').optional(),
    cores: arg.integer({ min: 1, max: 512 }).prefault('1'),
    memory: arg.size({ bare: 'M' }).prefault('512M'),
    disk: arg.disk().prefault('8G'),
    ...newGuestArgs,
    privileged: arg.boolean().prefault('false'),
  }),
  positionals: ['name', 'template'],
  mainArguments: ['template', 'memory', 'disk', 'key'],
  text,
  phrases,
  examples,
  describeExisting: (context, typed) => describeExistingGuest(context, typed, 'lxc'),
  async plan(context) {
    const { args, proxmox, translate, strings } = context
    const { name, privileged } = args
    // Choose the node, storage and network, and then find the template.
    const planned = await planNewGuest(context, 'lxc', args)
    const { node, storage, diskGiB, cores, memoryMiB, bridge, sshKeys } = planned
    const template = await findTemplate(proxmox, planned, args.template)

    const params = {
      hostname: name,
      cores,
      memory: memoryMiB,
      pool: args.pool,
      tags: planned.tags,
      storage,
      rootfs: `${storage}:${diskGiB}`,
      unprivileged: !privileged,
      nameserver: args.dns,
      // Recent versions of systemd need nesting, but only root@pam may enable it for a privileged container.
      features: privileged ? undefined : 'nesting=1',
      net0: printOptions({
        name: 'eth0',
        bridge,
        tag: planned.vlan,
        firewall: chooseFirewall(),
        ...addressOptions(args),
      }),
    }
    // `order` is the job's payload, apart from the Proxmox parameters.
    const { order, fields, warnings } = planProvisioning(args, planned, { ...template, user: 'root' }, strings)
    fields.push({ name: translate('unprivileged'), value: privileged ? strings.common.no : strings.common.yes })
    if (privileged) warnings.push(translate('privileged'))

    // Build the equivalent shell command and clicks for `--explain`. `pct` reads the SSH keys from a file.
    const options = shellOptions({ ...params, 'ssh-public-keys': sshKeys && 'FILE', start: order.start })
    const shellLine = `pct create ${args.vmid ?? shellNextVmid} ${quoteForShell(template.volid)} ${options}   # ${node}`

    const clicks = [translate('clickCreate'), translate('clickGeneral', { node, name })]
    if (privileged) clicks.push(translate('clickPrivileged'))
    clicks.push(translate('clickTemplate', { template: template.volid, storage, diskGiB }))
    clicks.push(translate('clickResources', { cores, memoryMiB, bridge, ip: addressOptions(args).ip }))

    const plan: PlanDetails = {
      ...planned.plan,
      fields,
      warnings,
      explain: { shell: [shellLine], clicks },
    }
    if (privileged) {
      plan.risk = 'endangers'
      plan.needs = 'admin'
    }

    const createParams = { ...params, ostemplate: template.volid, 'ssh-public-keys': sshKeys }
    return planJob(guestProvision.job({ ...order, params: createParams }), plan)
  },
})
