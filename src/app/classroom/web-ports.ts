/**
 * Adds the course to the functions (`WebPorts`) through which the web chat talks to the bot: a private channel for each
 * student, the panel for their simulated cluster, and the teacher's roster and gradebook.
 *
 * Only the bot that hosts the class has the students in memory. Other bots respond to requests for a panel, the roster,
 * the gradebook or a student's chat with the error `class-elsewhere`.
 */
import { ApiFault } from '../../chat/web/api-fault.ts'
import type { ClassroomPorts } from '../../chat/web/classroom.ts'
import type { Gradebook, GradebookEntry } from '../../chat/web/page/wire.ts'
import type { WebPorts } from '../../chat/web/server.ts'
import type { Language } from '../../core/language.ts'
import { autocomplete } from '../../dialog/autocomplete.ts'
import { conversationOf, courseChannelOf, isCourseChannel } from '../../features/course/classroom/conversation.ts'
import {
  abbreviateEntry,
  describeResult,
  explainSigns,
  type GradeEntry,
  gradebookStrings,
  gradeStudent,
} from '../../features/course/classroom/gradebook.ts'
import { countPassed, countRequired, numberTitles, progressTable } from '../../features/course/classroom/results.ts'
import { describeUnloadedLessons } from '../../features/course/classroom/unloaded-lessons.ts'
import { isPassing, passMark } from '../../features/course/grades.ts'
import { viewOpenPart } from '../../features/course/parts/open-part.ts'
import { verdictStrings } from '../../features/course/verdict.ts'
import { admit, type ClassKeys, teacherIdentity } from './admission.ts'
import type { Registry } from './registry.ts'
import { spellLessonView } from './spell-lesson.ts'
import type { StudentLab } from './student-lab.ts'

/** The channel that the teacher's page sends its commands to. */
const teachersChannel = 'class'

const isOwnChannel = (identity: string, channel: string): boolean => conversationOf(identity) === `web:${channel}`
const isPrivate = (channel: string): boolean => isCourseChannel(`web:${channel}`)

/**
 * Reserves each student's channel for that student, whatever the role of anybody else. This also applies while the
 * course is turned off, because the channels remain.
 */
export function withStudentChannels(ports: WebPorts): WebPorts {
  return {
    ...ports,
    isProvided: (channel) => isPrivate(channel) || ports.isProvided(channel),
    // A student has every role in their own simulated cluster, so no button is hidden there.
    chooseButtons: async (stored, identity) =>
      ports.chooseButtons?.(stored, isPrivate(stored.channel) ? undefined : identity) ?? stored.message,
    async standingIn(identity, channel) {
      if (!isPrivate(channel)) return ports.standingIn(identity, channel)
      return isOwnChannel(identity, channel) ? 'owner' : 'barred'
    },
  }
}

/** Adds the course to the web chat. A student's channel is never listed. Only teachers have the teachers' channel. */
export function withCourse(chatPorts: WebPorts, registry: Registry): WebPorts & { classroom: ClassroomPorts } {
  const ports = withStudentChannels(chatPorts)
  return {
    ...ports,
    classroom: createClassroomPorts(registry),
    listChannels: async () => (await ports.listChannels()).filter((name) => !isPrivate(name)),
    isProvided: (channel) => channel === teachersChannel || ports.isProvided(channel),
    async standingIn(identity, channel) {
      if (channel !== teachersChannel) return ports.standingIn(identity, channel)
      return (await registry.isTeacher(identity)) ? 'owner' : 'outsider'
    },
    async complete(request) {
      if (!isCourseChannel(request.channel)) return ports.complete(request)

      const lab = await registry.seatOf(request.identity)?.open()
      return lab ? autocomplete({ ...request, channel: conversationOf(request.identity) }, lab.services) : []
    },
  }
}

/** Adds the course for `quorum class`, where users join with a PIN and students can only write in their own channel. */
export function withJoining(ports: WebPorts, registry: Registry, keys: ClassKeys): WebPorts {
  const coursePorts = withCourse(ports, registry)
  return {
    ...coursePorts,
    classroom: { ...coursePorts.classroom, invitation: { url: `${ports.publicUrl}/join`, pin: keys.pin } },
    async admit(applicant) {
      const admission = await admit(applicant, keys, registry)
      if ('refused' in admission) return admission

      const { identity } = admission
      return { identity, channel: identity === teacherIdentity ? teachersChannel : courseChannelOf(identity) }
    },
    async standingIn(identity, channel) {
      const isAdmitted = identity === teacherIdentity || isOwnChannel(identity, channel)
      return isAdmitted ? coursePorts.standingIn(identity, channel) : 'barred'
    },
  }
}

function createClassroomPorts(registry: Registry): ClassroomPorts {
  async function requireLab(identity: string): Promise<StudentLab> {
    if (!registry.isOpen) throw new ApiFault('class-elsewhere')

    const lab = (await registry.mayStudy(identity)) ? await registry.seatOf(identity)?.open() : undefined
    if (!lab) throw new ApiFault('not-started')
    return lab
  }

  return {
    async member(identity) {
      const { name, personalPin } = registry.seatOf(identity)?.record ?? {}
      const channel = conversationOf(identity).slice('web:'.length)
      return {
        channel,
        name: identity === teacherIdentity ? registry.nameOf(identity) : name,
        personalPin,
        mayStudy: await registry.mayStudy(identity),
        isTeacher: await registry.isTeacher(identity),
      }
    },
    async lab(identity, language) {
      const lab = await requireLab(identity)
      const { progress, chosenLanguage = language } = lab.record
      const view = viewOpenPart(progress, registry.lessons, chosenLanguage)
      const lesson = view && spellLessonView(view, chosenLanguage, lab.services.catalogue)
      const passedCount = countPassed(progress, registry.lessons)
      return { ...lab.state(), course: { lesson, passedCount, lessonCount: countRequired(registry.lessons) } }
    },
    cluster: async (identity) => (await requireLab(identity)).student.cluster,
    roster(language) {
      if (!registry.isOpen) throw new ApiFault('class-elsewhere')

      const students = registry.students()
      const personalPins = students.flatMap(({ name, personalPin }) => (personalPin ? [[name, personalPin]] : []))
      const table = progressTable(students, registry.lessons, language)
      const identities = students.map(({ identity }) => identity)
      const notJoined = students
        .filter(({ listing, personalPin }) => listing && !personalPin)
        .map(({ identity }) => identity)
      const exam = registry.exam.state()
      const examText = gradebookStrings[language].examStates[exam]
      return { size: registry.size, table, personalPins, identities, notJoined, exam, examText }
    },
    gradebook(language) {
      if (!registry.isOpen) throw new ApiFault('class-elsewhere')
      return describeGradebook(registry, language)
    },
    async chat(student, seq) {
      if (!registry.isOpen) throw new ApiFault('class-elsewhere')
      if (!registry.seatOf(student)) throw new ApiFault('unknown-student')
      return registry.readChat(student, seq)
    },
  }
}

function describeGradebook(registry: Registry, language: Language): Gradebook {
  function describeEntry(entry: GradeEntry): GradebookEntry {
    const { challenge: _challenge, ...marks } = entry
    return {
      ...marks,
      // The grade, or a symbol for the student's stage if there is no grade yet.
      sign: abbreviateEntry(entry),
      stageText: gradebookStrings[language].stages[entry.stage],
      isPassed: entry.grade === undefined ? undefined : isPassing(entry.grade),
      resultText: describeResult(entry, language),
    }
  }

  const students = registry.students().map((student) => {
    const { means, ...row } = gradeStudent(student, registry.lessons)
    const { final, ...progress } = means
    const lessons = row.lessons.map(describeEntry)
    return {
      ...row,
      ...progress,
      mean: final.value,
      isMeanPassed: final.isPassed,
      lessons,
      exam: describeEntry(row.exam),
    }
  })
  const { soFar, final, done, meanRule } = verdictStrings[language]
  return {
    titles: numberTitles(registry.lessons, language),
    signs: explainSigns(language),
    meanTexts: { soFar, final, done, meanRule },
    warning: describeUnloadedLessons(registry.students(), registry.lessons, language),
    passMark,
    students,
  }
}
