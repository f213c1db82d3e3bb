/**
 * Builds the teacher's commands `class cut` and `class restore`, which differ only in their verb and texts.
 *
 * Each student has a simulated three-node cluster. `class cut pve2 network` disconnects pve2 in all of them at the same
 * time, so the whole class can watch the same failure. Students in a graded challenge or exam are skipped, because a
 * failure would spoil their grade and a repair would do their work for them.
 */
import { z } from 'zod'
import { type Command, defineCommand, type Example, planAction } from '../../../core/command.ts'
import type { Language } from '../../../core/language.ts'
import { commandButton, type Field, optionalField } from '../../../core/message.ts'
import type { Template } from '../../../core/placeholders.ts'
import { arg } from '../../../core/values/args.ts'
import type { Lesson } from '../lesson.ts'
import { isBeingGraded } from './class-cut.ts'
import { findOpenTitle, numberTitles } from './results.ts'
import type { StudentRecord } from './student-files.ts'
import { requireTeacher, teacherErrors } from './teaching.ts'

interface SwitchCommand {
  verb: 'cut' | 'restore'
  /** The verb of the reverse command, which the result message offers as a button. */
  opposite: 'cut' | 'restore'
  examples: readonly Example[]
  text: Record<
    Language,
    {
      summary: Template<never>
      act: Template<never>
      aliases: readonly string[]
      'plan-power': Template<'node' | 'count'>
      'plan-network': Template<'node' | 'count'>
      power: Template<'node'>
      network: Template<'node'>
      button: Template<never>
    }
  >
}

/** Defines a command that switches one node's power or network off or on in every student's cluster. */
export function defineSwitchCommand({ verb, opposite, text, examples }: SwitchCommand): Command {
  const { aliases: aliasesEn, ...en } = text.en
  const { aliases: aliasesEs, ...es } = text.es

  return defineCommand({
    // Teachers aren't a role. `requireTeacher` checks the caller in `plan` instead.
    role: 'anyone',
    // `endangers` makes the teacher confirm a cut, while a restore runs right away.
    risk: verb === 'cut' ? 'endangers' : 'changes',
    scope: 'no-cluster',
    args: z.object({
      node: arg.choice(['pve1', 'pve2', 'pve3']),
      what: arg.choice(['power', 'network']).prefault('power'),
    }),
    positionals: ['node', 'what'],
    text: {
      en: {
        summary: en.summary,
        act: en.act,
        aliases: aliasesEn,
        args: { node: 'Node of the practice clusters', what: 'power or network' },
        strings: {
          ...en,
          lessons: 'Open lessons (students)',
          leftOut: 'Left out, because they are in a challenge or an exam',
          interrupts: 'A lesson that needs {node} cannot be passed until the student has brought the node back.',
          count: 'Practice clusters',
          failed: 'Not changed, because the cluster did not start: {names}',
        },
        errors: teacherErrors.en,
      },
      es: {
        summary: es.summary,
        act: es.act,
        aliases: aliasesEs,
        args: { node: 'Nodo de los clústeres de práctica', what: 'power (energía) o network (red)' },
        strings: {
          ...es,
          lessons: 'Lecciones abiertas (estudiantes)',
          leftOut: 'No se incluyen, porque están en un reto o un examen',
          interrupts: 'Una lección que necesite {node} no se puede aprobar hasta que el estudiante recupere el nodo.',
          count: 'Clústeres de práctica',
          failed: 'Sin cambios, porque el clúster no inició: {names}',
        },
        errors: teacherErrors.es,
      },
    },
    examples,
    async plan({ args: { node, what }, caller, translate, services }) {
      const teaching = await requireTeacher(services, caller)
      const students = teaching.students()
      const affected = students.filter(({ progress }) => !isBeingGraded(progress))
      const gradedNames = students.filter(({ progress }) => isBeingGraded(progress)).map(({ name }) => name)
      const describeLeftOut = (names: string[]): Field[] => optionalField(translate('leftOut'), names.join(', '))

      // Pass no `state` to `planAction`. It would make the teacher confirm again whenever the facts below change, and
      // students switch lessons all the time.
      return planAction({
        title: translate(`plan-${what}`, { node, count: affected.length }),
        fields: [
          ...optionalField(translate('lessons'), listOpenLessons(affected, teaching.lessons, caller.language)),
          ...describeLeftOut(gradedNames),
        ],
        warnings: verb === 'cut' ? [translate('interrupts', { node })] : [],
        explain: { shell: [], clicks: [] },
        // `once` is an idempotency key, so that students aren't notified twice if this runs again after a crash.
        async act(once) {
          const result = await teaching.switchAll({ verb, what, node }, { teacher: caller.identity, once })
          const { changedCount, leftOutNames, failedNames } = result
          const card = {
            title: translate(what, { node }),
            fields: [{ name: translate('count'), value: String(changedCount) }, ...describeLeftOut(leftOutNames)],
            actions: [commandButton(`class ${opposite} ${node} ${what}`, translate('button'))],
          }
          if (failedNames.length === 0) return { state: 'ok', ...card }
          return { ...card, state: 'warning', text: translate('failed', { names: failedNames.join(', ') }) }
        },
      })
    },
  })
}

/** Lists the open lessons with their number of students, one per line, such as `1. Why converge (12)`. */
function listOpenLessons(students: readonly StudentRecord[], lessons: readonly Lesson[], language: Language): string {
  const openTitles = students.map(({ progress }) => findOpenTitle(progress, lessons, language))
  return numberTitles(lessons, language)
    .filter((title) => openTitles.includes(title))
    .map((title) => `${title} (${openTitles.filter((open) => open === title).length})`)
    .join('\n')
}
