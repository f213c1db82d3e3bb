/**
 * Lets a teacher read a student's chat. It polls for changes after the highest sequence number (`seq`) that it has
 * seen, and renders them with the regular chat components in a read-only context.
 */
import type { VNode } from 'preact'
import { useEffect, useMemo, useRef } from 'preact/hooks'
import { getAs, type Speaker } from '../api.ts'
import { ErrorPart } from '../error-part.ts'
import { html } from '../html.ts'
import { Icon } from '../icons.ts'
import { withLocalTimes } from '../local-times.ts'
import { MessageList } from '../message-list.ts'
import { type Page, PageContext, usePage } from '../page-context.ts'
import { groupIntoThreads, merge, type Timeline } from '../timeline.ts'
import type { ChatMessage } from '../wire.ts'
import { useReading } from './teacher-reading.ts'
import { teacherStrings } from './teacher-texts.ts'

export interface ChosenStudent {
  identity: string
  name: string
}

interface StudentChatProps {
  speaker: Speaker
  student: ChosenStudent
  onClose(): void
}

/** Shows a live view of one student's chat. The server sends the messages without buttons and forms. */
export function StudentChat({ speaker, student: { identity, name }, onClose }: StudentChatProps): VNode {
  const page = usePage()
  const strings = teacherStrings[page.language]
  const title = strings.chatOf(name)

  const read = (previous: Timeline = new Map()): Promise<Timeline> => readChanges(speaker, identity, previous)
  const { value: timeline, fault } = useReading(read, [speaker, identity])
  const allThreads = useMemo(
    () => groupIntoThreads(withLocalTimes(timeline ?? new Map(), page.language)),
    [timeline, page.language],
  )

  const readOnlyPage = useMemo<Page>(
    () => ({ ...page, strings: { ...page.strings, messages: title }, studentName: name, isReadOnly: true }),
    [page, name],
  )

  // Move the focus to the back button, because the student's name that was clicked is no longer on the page.
  const backButton = useRef<HTMLButtonElement>(null)
  useEffect(() => backButton.current?.focus(), [])

  // We pass `isThread` so that the list shows every reply instead of collapsing long threads.
  return html`<div class="toolbar">
      <button type="button" class="button" ref=${backButton} onClick=${onClose}><${Icon} name="back" />${strings.back}</button>
      <h2>${title}</h2><span class="none">${strings.readOnly}</span>
    </div>
    ${fault && html`<${ErrorPart} error=${fault} alert=${true} />`}
    ${timeline?.size === 0 && html`<p class="none">${strings.noMessages}</p>`}
    <${PageContext.Provider} value=${readOnlyPage}><${MessageList} threads=${allThreads} isThread /><//>`
}

async function readChanges(speaker: Speaker, student: string, timeline: Timeline): Promise<Timeline> {
  const after = Math.max(0, ...[...timeline.values()].map(({ seq }) => seq))
  const query = new URLSearchParams({ student, after: String(after) })
  const { messages } = await getAs<{ messages: ChatMessage[] }>(speaker, `/api/classroom/chat?${query}`)
  return messages.length === 0 ? timeline : merge(timeline, messages)
}
