import { z } from 'zod'
import { refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { answer, defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { someNode } from '../../src/core/evidence/node-liveness.ts'
import { fill } from '../../src/core/language.ts'
import { reads } from '../../src/core/needs.ts'
import { arg } from '../../src/core/values/args.ts'
import haPolicy from '../../workers/ha/ha-policy.ts'

const policies = ['conditional', 'freeze', 'failover', 'migrate'] as const

/** The shutdown policy of HA. It does not apply to nodes that fail. */
export default defineCommand({
  aliases: { es: ['política'] },
  role: 'operator',
  risk: 'changes',
  needs: [reads.cluster, reads.nodes],
  args: z.object({ to: arg.choice(policies).optional() }),
  positionals: ['to'],
  text: {
    en: {
      summary: 'Show or set what HA does with guests when their node is shut down or rebooted',
      args: { to: 'The policy to set: conditional, freeze, failover, migrate' },
      words: {
        shows: 'Shutdown policy of {cluster}: {policy}',
        text: 'It applies when a node is shut down or rebooted. A node that fails is always fenced, and HA starts its guests on other nodes.',
        set: 'To change it: ha policy NAME',
        current: 'current',
        title: 'Set the shutdown policy to {policy}',
        running: 'Setting the shutdown policy to {policy}',
      },
    },
    es: {
      summary: 'Mostrar o fijar qué hace HA con los guests al apagar o reiniciar su nodo',
      args: { to: 'La política que se fija: conditional, freeze, failover, migrate' },
      words: {
        shows: 'Política de apagado de {cluster}: {policy}',
        text: 'Se aplica al apagar o reiniciar un nodo. Un nodo que falla siempre se aísla (fencing), y HA inicia sus guests en otros nodos.',
        set: 'Para cambiarla: ha policy NAME',
        current: 'actual',
        title: 'Fijar la política de apagado en {policy}',
        running: 'Fijando la política de apagado en {policy}',
      },
    },
  },
  phrases: {
    en: ['(shutdown|ha shutdown) policy?'],
    es: ['política de apagado?'],
  },
  examples: [
    { say: 'ha policy', answers: true },
    { say: 'ha policy migrate', plans: 'ha-policy' },
    { say: 'ha policy conditional', refuses: 'ha-nothing-to-change' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { ha } = services.words[asker.language]
    const { shutdownPolicy: currentPolicy = 'conditional' } = await proxmox.clusterOptions({ signal })
    if (args.to === undefined) {
      return answer({
        title: say('shows', { cluster, policy: currentPolicy }),
        text: `${say('text')}\n${say('set')}`,
        table: {
          columns: [ha.labels.policy, ha.labels.onShutdown, ha.labels.onReboot],
          rows: policies.map((policy) => [
            policy === currentPolicy ? `${policy} (${say('current')})` : policy,
            ha.policies[policy].shutdown,
            ha.policies[policy].reboot,
          ]),
        },
      })
    }

    const { to } = args
    const [entries, { nodes }] = await Promise.all([proxmox.haStatus({ signal }), proxmox.resources({ signal })])
    refuseWithoutQuorum({ entries }, cluster)
    if (to === currentPolicy) throw new Refused('ha-nothing-to-change', { what: `shutdown_policy ${currentPolicy}` })

    return run(haPolicy.job({ was: currentPolicy, to }), {
      title: say('title', { policy: to }),
      running: say('running', { policy: to }),
      node: someNode({ nodes }),
      shows: [
        { name: ha.labels.policy, value: `${currentPolicy} → ${to}` },
        { name: ha.labels.onShutdown, value: ha.policies[to].shutdown },
        { name: ha.labels.onReboot, value: ha.policies[to].reboot },
      ],
      explain: {
        shell: [`pvesh set /cluster/options --ha shutdown_policy=${to}`],
        clicks: [fill(ha.clicks.options, { policy: to })],
      },
      state: { was: currentPolicy },
    })
  },
})
