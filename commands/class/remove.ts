/**
 * The `class remove` command, which lets a teacher remove a student from the class. This deletes the student's practice
 * cluster and progress, so it needs a confirmation.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { optionalField } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { isListed, listIdentifiers } from '../../src/features/course/class-list/listing.ts'
import { findStudent } from '../../src/features/course/classroom/find-student.ts'
import { findAccount } from '../../src/features/course/classroom/student-files.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { examples, text } from './remove.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'endangers',
  scope: 'no-cluster',
  args: z.object({ student: arg.text({ longest: 100 }) }),
  positionals: ['student'],
  text,
  examples,
  async plan({ args: { student: typedName }, caller, translate, services }) {
    const teaching = await requireTeacher(services, caller)
    const student = findStudent(teaching, typedName)
    const warnings = [translate('lost')]
    if (isListed(student)) warnings.push(translate('listed'))

    const { name, identity, listing } = student
    const account = listing ? listIdentifiers(listing).join(' · ') : findAccount(student)
    return planAction({
      title: translate('will', { name }),
      fields: optionalField(translate('account'), account),
      warnings,
      // The confirmation is only valid as long as the typed name refers to this account.
      state: identity,
      explain: { shell: [], clicks: [] },
      async act() {
        await teaching.remove(identity)
        return { state: 'ok', title: translate('done', { name }) }
      },
    })
  },
})
