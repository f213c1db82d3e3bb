/**
 * The entry to the course's part of the page, which is loaded only where the course is on.
 *
 * The course adds "rooms", which are channels with a panel beside them. A student's room is their private channel with
 * the open lesson, and a teacher's room is the channel `class` with the progress of all students.
 */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Language } from '../../../../core/language.ts'
import type { Speaker } from '../api.ts'
import { ErrorPart } from '../error-part.ts'
import { courseKind } from '../hooks/use-course.ts'
import { html } from '../html.ts'
import { usePage } from '../page-context.ts'
import { hrefOf } from '../route.ts'
import type { Thread } from '../timeline.ts'
import type { ApiError, Lab, Member } from '../wire.ts'
import { LessonPanel } from './lesson.ts'
import { TeacherPanel } from './teacher.ts'
import { TeacherNews } from './teacher-news.ts'
import { teacherStrings } from './teacher-texts.ts'
import { courseStrings } from './texts.ts'

const phoneWidth = matchMedia('(max-width: 760px)')

/** A channel that has a panel beside it. */
export interface Room {
  channel: string
  title: string
  /** The name of the panel's tab on a phone. */
  tab: string
  /** The commands that it offers while it is empty. */
  starters: string[]
}

export function roomsOf({ channel, mayStudy, isTeacher }: Member, language: Language): Room[] {
  const strings = courseStrings[language]
  const rooms: Room[] = []
  const title = teacherStrings[language].class
  if (isTeacher) rooms.push({ channel: 'class', title, tab: title, starters: ['class progress', 'help class'] })
  if (mayStudy) rooms.push({ channel, title: strings.myCourse, tab: strings.lesson, starters: [strings.startLine] })
  return rooms
}

/** A `learn` command is answered in the student's own channel, so it is sent there. */
export const isLearnLine = (text: string): boolean => /^\s*\/?(?:pve\s+)?(?:learn|aprender)\b/i.test(text)

/** The links in the menu. They also lead a person out of a channel that they cannot use. */
export function Links({ member, onClose }: { member: Member; onClose: () => void }): VNode | null {
  const { language, channel: open } = usePage()
  const rooms = roomsOf(member, language)
  useEffect(() => {
    if (!rooms[0] || rooms.some(({ channel }) => channel === open)) return
    if (courseKind === 'class') location.replace(hrefOf(rooms[0].channel, 'panel'))
    else if (open.startsWith('learn.')) location.replace(hrefOf(member.channel))
  }, [open, member])
  if (rooms.length === 0) return null
  const renderLink = ({ channel, title }: Room): VNode =>
    html`<li><a href=${hrefOf(channel)} aria-current=${channel === open ? 'page' : undefined} onClick=${onClose}>${title}</a></li>`
  const { course } = courseStrings[language]
  return html`<nav class="channels" aria-label=${course}><h2>${course}</h2><ul>${rooms.map(renderLink)}</ul></nav>`
}

interface PanelProps {
  member: Member
  room: Room
  speaker: Speaker
  lab: Lab | undefined
  threads: readonly Thread[]
  post(line: string): Promise<ApiError | undefined>
}

/** The lesson, or the class for its teacher. Every button sends a command to the chat, where its answer appears. */
export function Panel({ member, room, speaker, lab, threads, post }: PanelProps): VNode {
  const [fault, setFault] = useState<ApiError>()
  const send = async (line: string): Promise<void> => setFault(await post(line))
  const isPhone = usePhone()
  const isOwnCourse = room.channel === member.channel

  const content = isOwnCourse
    ? html`<${LessonPanel} course=${lab?.course} personalPin=${member.personalPin} send=${send} />
        <p class="none">${teacherStrings[speaker.language].teacherReads}</p>`
    : html`<${TeacherPanel} speaker=${speaker} send=${send} post=${post} />`

  // A phone shows the panel in place of the chat, so there it is the main part of the page.
  return html`<div class="panel-box" role=${isPhone ? 'main' : undefined}>
      <section class=${isOwnCourse ? 'panel' : 'panel teacher'} aria-label=${room.tab}>
        ${fault && html`<${ErrorPart} error=${fault} alert=${true} />`}${content}
      </section>
    </div>
    ${isOwnCourse && html`<${TeacherNews} threads=${threads} />`}`
}

function usePhone(): boolean {
  const [isPhone, setPhone] = useState(phoneWidth.matches)
  useEffect(() => {
    const handleChange = (): void => setPhone(phoneWidth.matches)
    phoneWidth.addEventListener('change', handleChange)
    return () => phoneWidth.removeEventListener('change', handleChange)
  }, [])
  return isPhone
}
