import { z } from 'zod'
import { arg } from '../../../core/args.ts'
import { act, type Command, defineCommand } from '../../../core/command.ts'
import type { Bilingual } from '../../../core/language.ts'
import { commandButton } from '../../../core/message.ts'
import { requireTeacher, teacherRefusals } from './teaching.ts'

interface SwitchCommand {
  verb: 'cut' | 'restore'
  /** The command of the button on its card. */
  opposite: 'cut' | 'restore'
  spanishVerb: string
  text: Bilingual<{ summary: string; power: string; network: string; button: string }>
}

/** `class cut` and `class restore`: they switch the power or the network of one node in the cluster of every student. */
export function defineSwitchCommand({ verb, opposite, spanishVerb, text }: SwitchCommand): Command {
  return defineCommand({
    aliases: { es: [spanishVerb] },
    role: 'anyone',
    risk: 'changes',
    cluster: false,
    args: z.object({
      node: arg.choice(['pve1', 'pve2', 'pve3']),
      what: arg.choice(['power', 'network']).prefault('power'),
    }),
    positionals: ['node', 'what'],
    text: {
      en: {
        summary: text.en.summary,
        args: { node: 'Node of the practice clusters', what: 'power or network' },
        words: {
          ...text.en,
          count: 'Practice clusters',
          failed: 'Not changed, because the cluster did not start: {names}',
        },
        refusals: teacherRefusals.en,
      },
      es: {
        summary: text.es.summary,
        args: { node: 'Nodo de los clústeres de práctica', what: 'power (energía) o network (red)' },
        words: {
          ...text.es,
          count: 'Clústeres de práctica',
          failed: 'Sin cambios, porque el clúster no inició: {names}',
        },
        refusals: teacherRefusals.es,
      },
    },
    examples: [
      { say: `class ${verb} pve1`, refuses: 'no-class' },
      { say: `class ${verb} pve2 network`, refuses: 'no-class' },
    ],
    async plan({ args: { node, what }, asker, say, services }) {
      const teaching = await requireTeacher(services, asker)
      return act({
        title: say('summary'),
        shows: [],
        explain: { shell: [], clicks: [] },
        async act() {
          const { changedCount, failedNames } = await teaching.changeAll({ kind: `${verb}-${what}`, node })
          const card = {
            title: say(what, { node }),
            fields: [{ name: say('count'), value: String(changedCount) }],
            actions: [commandButton(`class ${opposite} ${node} ${what}`, say('button'))],
          }
          if (failedNames.length === 0) return card
          return { ...card, state: 'warning', text: say('failed', { names: failedNames.join(', ') }) }
        },
      })
    },
  })
}
