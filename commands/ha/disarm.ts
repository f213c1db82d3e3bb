/**
 * The `ha disarm` command, which suspends HA in the whole cluster, typically for work on the network.
 *
 * A node that runs HA guests resets itself after 60 seconds without quorum, so that the other nodes can safely take
 * over its guests. This is called fencing, and restarting a switch can trigger it on every node. Disarming turns off
 * both fencing and recovery until `ha arm`.
 *
 * Proxmox only queues the request, so workers/ha/ha-arm.ts waits for the new state.
 */
import { z } from 'zod'
import { refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import haArm from '../../workers/ha/ha-arm.ts'

export default defineCommand({
  aliases: { es: ['desactivar'] },
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['ha'] },
  permissions: [readPermissions.cluster, readPermissions.nodes],
  args: z.object({ mode: arg.choice(['freeze', 'ignore']).prefault('freeze') }),
  positionals: ['mode'],
  text: {
    en: {
      summary: 'Disarm HA until ha arm, so that work on the network does not reset nodes',
      act: 'Disarm HA',
      args: { mode: 'freeze: HA guests cannot be started or stopped; ignore: manage them by hand' },
      strings: {
        title: 'Disarm HA ({mode})',
        running: 'Disarming HA ({mode})',
        means: 'If a node fails meanwhile, its guests stay down until `ha arm`.',
        freeze: 'freeze: HA guests can be neither started nor stopped meanwhile.',
        ignore: 'ignore: HA guests can be started, stopped and migrated by hand meanwhile.',
        what: 'Affected guests',
      },
      errors: {
        'cannot-disarm': {
          says: 'HA cannot be disarmed in this version. It can from pve-ha-manager 5.1.3.',
          hint: 'ha set GUEST state:ignored   # for each guest',
        },
        'is-disarmed': { says: 'HA is already disarmed ({mode}).', hint: 'ha arm' },
      },
    },
    es: {
      summary: 'Desarmar HA hasta ha arm, para que un trabajo en la red no reinicie nodos',
      act: 'Desarmar HA',
      args: { mode: 'freeze: los guests con HA no se inician ni detienen; ignore: se administran a mano' },
      strings: {
        title: 'Desarmar HA ({mode})',
        running: 'Desarmando HA ({mode})',
        means: 'Si un nodo falla entretanto, sus guests no funcionan hasta `ha arm`.',
        freeze: 'freeze: entretanto los guests con HA no se pueden iniciar ni detener.',
        ignore: 'ignore: entretanto los guests con HA se pueden iniciar, detener y migrar a mano.',
        what: 'Guests afectados',
      },
      errors: {
        'cannot-disarm': {
          says: 'En esta versión HA no se puede desarmar. Se puede desde pve-ha-manager 5.1.3.',
          hint: 'ha set GUEST state:ignored   # para cada guest',
        },
        'is-disarmed': 'HA ya está desarmada ({mode}).',
      },
    },
  },
  phrases: {
    en: ['(disarm|pause|turn off|stop) ha', 'disable fencing'],
    es: ['desactivar ha'],
  },
  examples: [
    { input: 'ha disarm', plans: 'ha-arm' },
    { input: 'ha disarm mode:ignore', plans: 'ha-arm' },
  ],
  async plan({ args, proxmox, cluster, translate, strings, signal, userError }) {
    const { ha, common: commonStrings } = strings
    const [entries, { nodes }] = await Promise.all([proxmox.haStatus({ signal }), proxmox.resources({ signal })])
    refuseWithoutQuorum({ entries }, cluster)

    // Only versions that can disarm HA have a `fencing` entry in their status, so this doubles as the version check.
    const fencing = entries.find(({ type }) => type === 'fencing')
    if (!fencing) throw userError('cannot-disarm')
    const state = fencing.armedState ?? ''
    // The state is `disarming` or `disarmed`. In a pasted block of commands, that counts as success if the mode
    // matches.
    if (state.startsWith('disarm')) {
      const refusal = userError('is-disarmed', { mode: fencing.resourceMode ?? '' })
      throw fencing.resourceMode === args.mode ? refusal.withMetGoal() : refusal
    }

    const sids = entries.filter(({ type }) => type === 'service').map(({ sid = '' }) => sid)
    const { mode } = args
    return planJob(haArm.job({ to: 'disarmed', mode }), {
      title: translate('title', { mode }),
      running: translate('running', { mode }),
      node: pickClockNode({ nodes }),
      fields: [
        { name: ha.labels.ha, value: `${state} → disarmed (${mode})` },
        { name: translate('what'), value: sids.join(', ') || commonStrings.none },
      ],
      warnings: [translate('means'), mode === 'freeze' ? translate('freeze') : translate('ignore')],
      explain: { shell: [`ha-manager crm-command disarm-ha ${mode}`], clicks: [ha.clicks.noClicks] },
      state: { state, sids },
    })
  },
})
