/**
 * The entry point for the built-in Proxmox course in the web chat. The page only loads it if the course is enabled.
 *
 * The course adds "rooms", which are channels with a side panel. A student's room is their private channel with the
 * current lesson. A teacher's room is the `class` channel with the progress of all students.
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

/** A channel with a side panel. */
export interface Room {
  channel: string
  title: string
  /** The label of the panel's tab on a phone. */
  tab: string
  /** Commands to suggest if the channel is empty. */
  starters: string[]
}

export function roomsOf({ channel, mayStudy, isTeacher }: Member, language: Language): Room[] {
  const strings = courseStrings[language]
  const rooms: Room[] = []
  const { class: title, lines } = teacherStrings[language]
  if (isTeacher) rooms.push({ channel: 'class', title, tab: title, starters: lines.starters })
  if (mayStudy) rooms.push({ channel, title: strings.myCourse, tab: strings.lesson, starters: [strings.startLine] })
  return rooms
}

/**
 * Returns whether the text is a `learn` command. We send those to the student's own channel, where they are answered.
 */
export const isLearnLine = (text: string): boolean => /^\s*\/?(?:pve\s+)?(?:learn|aprender)\b/i.test(text)

/** Renders the sidebar links to the user's rooms. Also redirects the user away from a channel that they can't use. */
export function Links({ member, onClose }: { member: Member; onClose: () => void }): VNode | null {
  const { language, channel: openChannel } = usePage()
  const rooms = roomsOf(member, language)
  // Under `quorum class`, go to the user's first room. Otherwise only leave another student's channel (`learn.…`).
  useEffect(() => {
    if (!rooms[0] || rooms.some(({ channel }) => channel === openChannel)) return
    if (courseKind === 'class') location.replace(hrefOf(rooms[0].channel, 'panel'))
    else if (openChannel.startsWith('learn.')) location.replace(hrefOf(member.channel))
  }, [openChannel, member])
  if (rooms.length === 0) return null
  const renderLink = ({ channel, title }: Room): VNode =>
    html`<li><a href=${hrefOf(channel)} aria-current=${channel === openChannel ? 'page' : undefined} onClick=${onClose}>${title}</a></li>`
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

/**
 * Renders the lesson panel or the teacher's panel. Their buttons send commands to the chat, where the replies appear.
 */
export function Panel({ member, room, speaker, lab, threads, post }: PanelProps): VNode {
  const [fault, setFault] = useState<ApiError>()
  const send = async (line: string): Promise<void> => setFault(await post(line))
  const isPhone = useIsPhone()
  const isOwnCourse = room.channel === member.channel

  const content = isOwnCourse
    ? html`<${LessonPanel} course=${lab?.course} personalPin=${member.personalPin} send=${send} />
        <p class="none">${teacherStrings[speaker.language].teacherReads}</p>`
    : html`<${TeacherPanel} speaker=${speaker} send=${send} post=${post} />`

  // On a phone the panel replaces the chat, so it becomes the page's `main` landmark.
  return html`<div class="panel-box" role=${isPhone ? 'main' : undefined}>
      <section class=${isOwnCourse ? 'panel' : 'panel teacher'} aria-label=${room.tab}>
        ${fault && html`<${ErrorPart} error=${fault} alert=${true} />`}${content}
      </section>
    </div>
    ${isOwnCourse && html`<${TeacherNews} threads=${threads} />`}`
}

function useIsPhone(): boolean {
  const [isPhone, setPhone] = useState(phoneWidth.matches)
  useEffect(() => {
    const handleChange = (): void => setPhone(phoneWidth.matches)
    phoneWidth.addEventListener('change', handleChange)
    return () => phoneWidth.removeEventListener('change', handleChange)
  }, [])
  return isPhone
}
