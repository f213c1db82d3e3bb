import { z } from 'zod'
import { arg } from '../../core/args.ts'
import { type Aliases, type Command, defineCommand, type Example, type Phrases, run } from '../../core/command.ts'
import { Refused } from '../../core/errors.ts'
import { type Bilingual, fill } from '../../core/language.ts'
import { reads } from '../../core/needs.ts'
import type { JobRequest } from '../../core/worker.ts'
import { guestsNamed, type HaSite, readHa, refuseWithoutQuorum, ruleName, sidOf } from '../guests/ha-state.ts'
import { type HaChange, ruleSettings, withoutUnchanged } from './changes.ts'
import { planChanges, refuseConflicts } from './config-plan.ts'

type Kind = 'together' | 'apart'

interface RuleText {
  summary: string
  title: string
  running: string
  /** What HA does once the rule exists. */
  effect: string
}

/**
 * Defines a command that creates or changes a resource affinity rule: guests that HA keeps on one node, or on different
 * nodes. `worker` is `ha-config`.
 */
export function haRuleCommand(
  worker: { job(order: { changes: HaChange[] }): JobRequest },
  definition: {
    kind: Kind
    aliases: Aliases
    text: Bilingual<RuleText>
    phrases: Phrases
    examples: readonly Example[]
  },
): Command {
  const { kind, aliases, text, phrases, examples } = definition
  return defineCommand({
    aliases,
    role: 'operator',
    risk: 'changes',
    needs: [reads.cluster, reads.guests, reads.nodes],
    args: z.object({ guests: arg.text(), name: arg.text().optional() }),
    positionals: ['guests'],
    text: { en: withShared(text.en, en), es: withShared(text.es, es) },
    phrases,
    examples,
    async plan({ args, proxmox, cluster, say, services, asker, signal }) {
      const words = services.words[asker.language]
      const [site, { version }] = await Promise.all([readHa(proxmox, signal), proxmox.capabilities({ signal })])
      refuseWithoutQuorum(site, cluster)
      if (!site.rules) throw new Refused('ha-since-nine', { version: version.version })
      const guests = guestsNamed(site, args.guests, cluster)
      const template = guests.find((guest) => guest.template)
      if (template) throw new Refused('ha-template', { name: template.name, guest: template.vmid })
      const sids = guests.map(sidOf).sort()
      const vmids = sids.map((sid) => sid.replace(/^\w+:/, ''))
      const rule = ruleName(args.name ?? [kind, ...vmids].join('-').slice(0, 60))
      const found = site.rules.find((one) => one.rule === rule)
      const was = found ? ruleSettings(found) : null
      if (was && was.kind !== kind) throw new Refused('ha-name-taken', { rule })
      const to = { kind, sids, nodes: [], strict: false }
      const changes = withoutUnchanged([{ what: 'rule', id: rule, was, to }])
      if (changes.length === 0) throw new Refused('ha-nothing-to-change', { what: rule })
      if (kind === 'apart') refuseTooEarly(site, sids.length)
      refuseConflicts(site, changes, rule)
      const clicks = [fill(words.ha.clicks.rules, { rule })]
      return run(worker.job({ changes }), {
        title: say('title', { sids: sids.join(', ') }),
        running: say('running', { rule }),
        ...planChanges(site, changes, words, { clicks, warnings: [say('effect')] }),
      })
    },
  })
}

/** Proxmox refuses a rule for more separate guests than its HA manager knows nodes; it learns them in its first minute. */
function refuseTooEarly({ manager, nodes }: HaSite, count: number): void {
  const known = Object.keys(manager?.nodes ?? {}).length
  if (manager && known < Math.min(count, nodes.length)) throw new Refused('too-early', { count, known })
}

/** The words of one command together with those that both share. */
const withShared = ({ summary, ...words }: RuleText, { args, refusals }: typeof en) => ({
  summary,
  args,
  words: words as Record<keyof typeof words, string>,
  refusals,
})

const en = {
  args: { guests: 'Two or more guests managed by HA: 100 101', name: 'Name of the rule. Default: made of the VMIDs' },
  refusals: {
    'too-early': {
      says: 'The HA manager knows only {known} nodes so far, too few to keep {count} guests on separate ones.',
      hint: 'ha status   # try again in a minute',
    },
  },
}

const es = {
  args: {
    guests: 'Dos o más guests con HA: 100 101',
    name: 'Nombre de la regla. Por defecto: se forma con los VMID',
  },
  refusals: {
    'too-early': {
      says: 'El gestor de HA solo conoce {known} nodos hasta ahora, muy pocos para mantener {count} guests en nodos distintos.',
      hint: 'ha status   # intenta otra vez en un minuto',
    },
  },
}
