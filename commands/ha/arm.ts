import { z } from 'zod'
import { refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { someNode } from '../../src/core/evidence/node-liveness.ts'
import { reads } from '../../src/core/needs.ts'
import haArm from '../../workers/ha/ha-arm.ts'

/** Arms HA again after it was disarmed. */
export default defineCommand({
  aliases: { es: ['activar'] },
  role: 'admin',
  risk: 'changes',
  needs: [reads.cluster, reads.nodes],
  workers: [haArm],
  args: z.object({}),
  text: {
    en: {
      summary: 'Arm HA again after ha disarm',
      args: {},
      words: {
        title: 'Arm HA',
        running: 'Arming HA',
        means: 'HA fences failed nodes and recovers their guests again, also those that failed while it was disarmed.',
      },
      refusals: {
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
      words: {
        title: 'Armar HA',
        running: 'Armando HA',
        means:
          'HA vuelve a aislar (fencing) los nodos que fallan y a recuperar sus guests, también los que fallaron mientras estaba desarmada.',
      },
      refusals: {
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
  examples: [{ say: 'ha arm', refuses: 'is-armed' }],
  async plan({ proxmox, cluster, say, services, asker, signal }) {
    const { ha } = services.words[asker.language]
    const [entries, { nodes }] = await Promise.all([proxmox.haStatus({ signal }), proxmox.resources({ signal })])
    refuseWithoutQuorum({ entries }, cluster)

    const fencing = entries.find(({ type }) => type === 'fencing')
    if (!fencing) throw new Refused('cannot-disarm')
    const state = fencing.armedState ?? ''
    if (state !== 'disarmed' && state !== 'disarming') throw new Refused('is-armed')

    return run(haArm.job({ to: 'armed' }), {
      title: say('title'),
      running: say('running'),
      node: someNode({ nodes }),
      shows: [{ name: ha.labels.ha, value: `${state} → armed` }],
      warnings: [say('means')],
      explain: { shell: ['ha-manager crm-command arm-ha'], clicks: [ha.clicks.noClicks] },
      state: { state },
    })
  },
})
