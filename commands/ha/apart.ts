/**
 * The `ha apart` command, which keeps guests on different nodes so that a single failure can't stop them all.
 *
 * It creates a negative resource affinity rule, which needs Proxmox VE 9. `haRuleCommand` does the planning, and
 * workers/ha/ha-config.ts saves the rule.
 */
import { haRuleCommand } from '../../src/cluster/ha/ha-rule-command.ts'
import { defineTexts } from '../../src/core/language.ts'
import haConfig from '../../workers/ha/ha-config.ts'

export default haRuleCommand(haConfig, {
  kind: 'apart',
  aliases: { es: ['separar'] },
  text: defineTexts({
    en: {
      summary: 'Keep guests on different nodes',
      act: 'Keep [guests] apart',
      title: 'Keep {sids} on different nodes',
      running: 'Saving affinity rule {rule}',
      effect: 'HA migrates those that share a node, live where possible. With too few nodes online, one stays stopped.',
    },
    es: {
      summary: 'Mantener guests en nodos distintos',
      act: 'Separar [guests]',
      title: 'Mantener {sids} en nodos distintos',
      running: 'Guardando la regla de afinidad {rule}',
      effect:
        'HA migra los que comparten un nodo, en caliente si es posible. Con muy pocos nodos en línea, uno queda detenido.',
    },
  }),
  phrases: {
    en: ['keep {guest} (apart|separate|on different nodes)', '(separate|anti-affinity) {guest}'],
    es: ['separar {guest}', '{guest} en nodos distintos'],
  },
  examples: [
    { input: 'ha apart ha1 ha2', plans: 'ha-config' },
    { input: 'ha apart ha1', refuses: 'ha-needs-two' },
    { input: 'ha apart ha1 web1', refuses: 'ha-not-managed' },
  ],
})
