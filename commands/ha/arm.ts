/**
 * Arms HA again after it was disarmed.
 *
 * While high availability (HA) is disarmed, Proxmox neither fences (resets) failed nodes nor recovers their guests.
 * Only versions that can disarm have the entry `fencing` in their HA status, so its absence is the version check.
 * Proxmox only queues the request, so workers/ha/ha-arm.ts waits for the new state.
 */
import { z } from 'zod'
import { refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import haArm from '../../workers/ha/ha-arm.ts'

export default defineCommand({
  aliases: { es: ['activar'] },
  role: 'admin',
  risk: 'changes',
  permissions: [readPermissions.cluster, readPermissions.nodes],
  workers: [haArm],
  args: z.object({}),
  text: {
    en: {
      summary: 'Arm HA again after ha disarm',
      args: {},
      strings: {
        title: 'Arm HA',
        running: 'Arming HA',
        means: 'HA fences failed nodes and recovers their guests again, also those that failed while it was disarmed.',
      },
      errors: {
        'cannot-disarm': {
          says: 'HA is always armed in this version. It can be disarmed from pve-ha-manager 5.1.3.',
          hint: 'ha status',
        },
        'is-armed': { says: 'HA is already armed.', hint: 'ha status' },
      },
    },
    es: {
      summary: 'Volver a armar HA después de ha disarm',
      args: {},
      strings: {
        title: 'Armar HA',
        running: 'Armando HA',
        means:
          'HA vuelve a aislar (fencing) los nodos que fallan y a recuperar sus guests, también los que fallaron mientras estaba desarmada.',
      },
      errors: {
        'cannot-disarm': {
          says: 'En esta versión HA siempre está armada. Se puede desarmar desde pve-ha-manager 5.1.3.',
          hint: 'ha status',
        },
        'is-armed': { says: 'HA ya está armada.', hint: 'ha status' },
      },
    },
  },
  phrases: {
    en: ['(arm|rearm|resume|turn on) ha'],
    es: ['activar ha'],
  },
  examples: [{ input: 'ha arm', refuses: 'is-armed' }],
  async plan({ proxmox, cluster, translate, services, caller, signal, userError }) {
    const { ha } = services.strings[caller.language]
    const [entries, { nodes }] = await Promise.all([proxmox.haStatus({ signal }), proxmox.resources({ signal })])
    refuseWithoutQuorum({ entries }, cluster)

    const fencing = entries.find(({ type }) => type === 'fencing')
    if (!fencing) throw userError('cannot-disarm')
    const state = fencing.armedState ?? ''
    if (state !== 'disarmed' && state !== 'disarming') throw userError('is-armed')

    return planJob(haArm.job({ to: 'armed' }), {
      title: translate('title'),
      running: translate('running'),
      node: pickClockNode({ nodes }),
      fields: [{ name: ha.labels.ha, value: `${state} → armed` }],
      warnings: [translate('means')],
      explain: { shell: ['ha-manager crm-command arm-ha'], clicks: [ha.clicks.noClicks] },
      state: { state },
    })
  },
})
