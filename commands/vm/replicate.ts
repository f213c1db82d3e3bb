/**
 * The `vm replicate` command, which runs one of a guest's replication jobs now. Without a target, it picks the job with
 * the oldest replica.
 *
 * Proxmox can copy a guest's local ZFS disks to another node on a schedule, so that the guest can start there with the
 * data of the last run. The API only marks such a job as due and doesn't start a task, so
 * workers/guests/guest-replicate.ts watches the job's state.
 */
import { z } from 'zod'
import { guestCommandDefaults, planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import { wordForNodes } from '../../src/cluster/guests/site-advice.ts'
import { defineCommand } from '../../src/core/command.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import guestReplicate from '../../workers/guests/guest-replicate.ts'

export default defineCommand({
  ...guestCommandDefaults,
  aliases: { es: ['replicar'] },
  args: z.object({ guest: arg.guest(), to: arg.node().optional(), enable: arg.boolean().prefault('false') }),
  positionals: ['guest', 'to'],
  text: {
    en: {
      summary: 'Run a replication job now',
      act: 'Replicate [a guest]',
      args: {
        guest: 'Name or VMID',
        to: 'The target of the job. Default: the node with the oldest replica',
        enable: 'Enable the job if it is disabled',
      },
      strings: {
        title: 'Replicate {guest} to {target}',
        running: 'Replicating {guest} to {target}',
        click: 'Under "Replication" select the job, then "Schedule now"',
      },
      errors: {
        'no-replication': {
          says: 'Guest {vmid} has no such replication job.',
          hint: 'Add one in the web interface, under "Replication" of the guest.',
        },
        'replication-disabled': {
          says: 'The replication to {target} is disabled.',
          hint: 'vm replicate {vmid} {target} enable:true',
        },
      },
    },
    es: {
      summary: 'Ejecutar ahora un trabajo de replicación',
      act: 'Replicar [un guest]',
      args: {
        guest: 'Nombre o VMID',
        to: 'El destino del trabajo. Por defecto: el nodo con la réplica más antigua',
        enable: 'Activar el trabajo si está desactivado',
      },
      strings: {
        title: 'Replicar {guest} a {target}',
        running: 'Replicando {guest} a {target}',
        click: 'En «Replicación» selecciona el trabajo y luego «Programar ahora»',
      },
      errors: {
        'no-replication': {
          says: 'El guest {vmid} no tiene ese trabajo de replicación.',
          hint: 'Agrega uno en la interfaz web, en «Replicación» del guest.',
        },
        'replication-disabled': 'La replicación a {target} está desactivada.',
      },
    },
  },
  phrases: {
    en: ['replicate {guest}', 'pvesr run'],
    es: ['replicar {guest}'],
  },
  examples: [
    { input: 'vm replicate app1', plans: 'guest-replicate' },
    { input: 'vm replicate web1 pve2', refuses: 'no-replication' },
  ],
  async plan(context) {
    const { args, proxmox, signal, userError } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const { vmid, node } = facts.guest

    const runs = await proxmox.replicationRuns(node, { signal })
    const [oldest] = runs
      .filter((run) => run.vmid === vmid)
      .filter(({ target }) => (args.to ?? target).toLowerCase() === target.toLowerCase())
      .sort((a, b) => a.lastSyncSeconds - b.lastSyncSeconds)
    // On a single node, `wordForNodes` selects a message that doesn't assume there is a node to replicate to.
    if (!oldest) throw userError('no-replication', { vmid, ...wordForNodes(facts.nodes) })
    if (oldest.isDisabled && !args.enable) throw userError('replication-disabled', { vmid, target: oldest.target })

    const shellPrefix = args.enable ? shellLine`pvesr enable ${oldest.id} && ` : ''
    const job = guestReplicate.job({ ...toGuestId(facts.guest), replication: oldest.id, mayEnable: args.enable })
    return planGuestJob(context, facts, job, {
      values: { target: oldest.target },
      defaults: { to: oldest.target },
      shell: shellPrefix + shellLine`pvesr schedule-now ${oldest.id}`,
    })
  },
})
