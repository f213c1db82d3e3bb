/**
 * The Preact components that render the web chat's messages: what users typed, and the bot's cards.
 *
 * A card has a title and a state, plus any of these parts: text, fields, progress, a table, a log, an image, files, an
 * error, and buttons or a form. The Slack and Discord adapters render the same data in their own formats.
 */
import type { VNode } from 'preact'
import { omitRepeatedParts } from '../../../core/cards/shown-error.ts'
import { shortJobId } from '../../../core/job-id.ts'
import { type Action, appearanceOf, type Message, type State } from '../../../core/message.ts'
import { Bar, percentText } from './bar.ts'
import { ErrorPart } from './error-part.ts'
import { FieldsPart } from './fields-part.ts'
import { FilePart } from './file-part.ts'
import { FormPart } from './form-part.ts'
import { type Clicks, useClicks } from './hooks/use-clicks.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { useButtonClass } from './newest-step.ts'
import { usePage } from './page-context.ts'
import { Command, RichText } from './rich-text.ts'
import { hrefOf } from './route.ts'
import { TablePart } from './table-part.ts'
import type { Thread as ThreadOf } from './timeline.ts'
import type { ChatMessage } from './wire.ts'

/** In the channel view, a thread with more replies than this is collapsed to its newest ones and a link to the rest. */
const maxRepliesBeforeCollapse = 3
const collapsedReplyCount = 2

/** Renders a message and its replies. `isOpen` shows all replies instead of collapsing a long thread. */
export function Thread({ card, replies, isOpen }: ThreadOf & { isOpen: boolean }): VNode {
  const { strings, channel } = usePage()
  const showsAllReplies = isOpen || replies.length <= maxRepliesBeforeCollapse
  const newestReplies = showsAllReplies ? replies : replies.slice(-collapsedReplyCount)
  // Even in a collapsed thread, keep showing open forms, jobs that can be cancelled, and the newest reply with buttons.
  const newestWithButtons = replies.findLast(({ message }) => message.actions?.length)
  const visibleReplies = replies.filter(
    (reply) =>
      newestReplies.includes(reply) ||
      reply === newestWithButtons ||
      reply.message.actions?.some(({ id }) => id === 'cancel' || id === 'form.cancel'),
  )
  // Pass the thread's reply count to each reply too. The response to a click arrives in the same thread, and the
  // changed count re-enables the reply's buttons.
  const renderReply = (listed: ChatMessage) =>
    html`<li key=${listed.id}><${Entry} listed=${listed} replies=${replies.length} isOpen=${isOpen} /></li>`
  return html`<li class="thread">
    <${Entry} listed=${card} replies=${replies.length} isOpen=${isOpen} />
    ${!showsAllReplies && html`<a class="all-replies" href=${hrefOf(channel, getThreadAddress(card))}>${strings.allReplies(replies.length)}<${Icon} name="chevron" /></a>`}
    ${visibleReplies.length > 0 && html`<ol class="replies">${visibleReplies.map(renderReply)}</ol>`}
  </li>`
}

/** Returns the thread's ID in the URL, which is the ID of its incident, or otherwise of its first message. */
const getThreadAddress = ({ id, message }: ChatMessage): string => message.incident ?? id

interface EntryProps {
  listed: ChatMessage
  /** The number of replies in the thread. */
  replies: number
  /** Whether the thread is shown on its own, rather than in its channel. */
  isOpen: boolean
}

function Entry({ listed, replies, isOpen }: EntryProps): VNode {
  return listed.author === 'quorum'
    ? html`<${Card} listed=${listed} replies=${replies} isOpen=${isOpen} />`
    : html`<${UserMessage} listed=${listed} />`
}

function UserMessage({ listed }: { listed: ChatMessage }): VNode {
  const { studentName } = usePage()
  return html`<article class="said" data-id=${listed.id}>
    <span class="who">${studentName ?? listed.authorName ?? listed.author.replace(/^web:/, '')}</span><span class="typed">${listed.message.title}</span>
    <${Time} listed=${listed} />
  </article>`
}

/** The states that get a visible label next to the title. The others only have an icon and a screen reader label. */
const labelledStates: ReadonlySet<State> = new Set(['queued', 'running', 'waiting', 'stale'])

function Card({ listed, replies, isOpen }: EntryProps): VNode {
  const { strings } = usePage()
  const clicks = useClicks(listed, replies)
  const message = withoutFieldErrors(listed.message)
  const appearance = appearanceOf(message)
  // An offer looks like any other answer, because the user is free to ignore it.
  const isOffer = appearance === 'offer'
  const state = isOffer ? 'info' : message.state
  return html`<article class="card state-${appearance}" data-id=${listed.id} data-revision=${listed.revision} data-lesson=${message.lesson}>
    <header class="card-head">
      <${Icon} name=${isOffer ? 'unknown' : appearance} />
      <h2>${message.title}</h2>
      <span class="aside"><span class=${labelledStates.has(state) ? 'state' : 'unseen'}>${strings.states[state]}</span><${Time} listed=${listed} /></span>
    </header>
    ${listed.onlyTo && html`<p class="marks">${strings.onlyYou}</p>`}
    <${CardBody} message=${message} />
    <${CardActions} listed=${listed} clicks=${clicks} />
    <${Footer} message=${message} isReply=${listed.threadId !== undefined} isOpen=${isOpen} />
  </article>`
}

/** Removes the message's error if the form already shows it next to each affected field. */
function withoutFieldErrors(message: Message): Message {
  const { error, ...rest } = message
  const names = Object.keys(error?.fields ?? {})
  const isInForm = (name: string) => message.form?.fields.some((field) => field.name === name)
  return names.length > 0 && names.every(isInForm) ? rest : message
}

/** If the card has a table, fields with longer values than this are shown below it instead of above. */
const maxShortFieldLength = 200

function CardBody({ message }: { message: Message }): VNode {
  const { text, quote, fields = [], table, progress, log, image, files } = message
  const error = omitRepeatedParts(message)
  const details = fields.filter(({ weight }) => weight === 'detail')
  const mainFields = fields.filter(({ weight }) => weight !== 'detail')
  const longFields = table ? mainFields.filter(({ value }) => value.length > maxShortFieldLength) : []
  // Put the fields that have a usage bar first, so that the bars appear side by side.
  const shortFields = mainFields
    .filter((field) => !longFields.includes(field))
    .sort((a, b) => Number('percent' in b) - Number('percent' in a))
  return html`
    ${text && html`<${RichText} text=${text} />`}
    ${quote && html`<p class="text quote">${quote}</p>`}
    <${FieldsPart} fields=${shortFields} />
    ${progress && html`<${ProgressPart} progress=${progress} title=${message.title} />`}
    ${table && html`<${TablePart} table=${table} />`}
    <${FieldsPart} fields=${longFields} />
    <${FieldsPart} fields=${details} kind="details" />
    ${log?.length ? html`<${Log} lines=${log} />` : null}
    ${image && html`<${Picture} image=${image} />`}
    ${files?.map((file) => html`<${FilePart} key=${file.name} file=${file} />`)}
    ${error && html`<${ErrorPart} error=${error} />`}`
}

function CardActions({ listed, clicks }: { listed: ChatMessage; clicks: Clicks }): VNode {
  const { form, actions, error } = listed.message
  const getButtonClass = useButtonClass(listed.id)
  const renderButton = (action: Action) =>
    html`<button type="button" class=${getButtonClass(action)} disabled=${clicks.isSent(action.id)} onClick=${() => clicks.click(action.id)}>${action.label}</button>`

  return html`
    ${form && html`<${FormPart} key=${form.id} form=${form} actions=${actions ?? []} faults=${error?.fields} clicks=${clicks} getButtonClass=${getButtonClass} />`}
    ${actions?.length && !form ? html`<div class="actions">${actions.map(renderButton)}</div>` : null}
    ${clicks.fault && html`<${ErrorPart} error=${clicks.fault} alert=${true} />`}`
}

/** Renders a job's progress. If there is no percentage, the bar shows the share of completed steps. */
function ProgressPart({ progress, title }: { progress: NonNullable<Message['progress']>; title: string }): VNode {
  const { strings, language } = usePage()
  const { step, of, label, percent } = progress
  const stepsDone = of > 0 ? ((step - 1) / of) * 100 : 0
  const steps = strings.step(step, of)
  const done = percentText(percent, language)
  return html`<div class="progress">
    <div class="progress-words">
      <span>${steps}${label ? html` · <span class="label">${label}</span>` : ''}</span><span class="percent">${done}</span>
    </div>
    <${Bar} label=${title} percent=${percent} drawn=${percent ?? stepsDone} text=${[steps, label, done].filter(Boolean).join(', ')} />
  </div>`
}

function Log({ lines }: { lines: string[] }): VNode {
  const { strings } = usePage()
  return html`<pre class="log" role="group" aria-label=${strings.log} tabindex="0">${lines.join('\n')}</pre>`
}

/**
 * Renders an image, or only its alt text if the URL is external. The Content-Security-Policy would block those anyway.
 */
function Picture({ image }: { image: { alt: string; url: string } }): VNode {
  const isOwnUrl = /^\/(?!\/)|^data:image\//.test(image.url)
  return isOwnUrl
    ? html`<img class="picture" src=${image.url} alt=${image.alt} />`
    : html`<p class="text">${image.alt}</p>`
}

/** Shows who requested the card, and the ID of its job or incident. An open thread also shows the command. */
function Footer({ message, isReply, isOpen }: { message: Message; isReply: boolean; isOpen: boolean }): VNode | null {
  const { strings, studentName } = usePage()
  const { request, state, job, incident } = message
  const isDone = state === 'ok' || state === 'info'
  // Only show the ID outside a thread, and not for a job that has succeeded.
  const hasReference = !isReply && (incident || (job && !isDone))
  if (!request && !hasReference) return null

  const command = request && isOpen && html`: <${Command} text=${request.line} />`
  const showCommand = incident ? `incident show ${incident}` : `job show ${job}`
  return html`<footer class="marks">
    ${request && html`<span class="request">${strings.requestedBy(studentName ?? request.by)}${command}</span>`}
    ${hasReference && html`<span>${incident ? strings.incident : strings.job} <${Command} text=${showCommand} label=${incident ?? shortJobId(job!)} /></span>`}
  </footer>`
}

/** Shows when the message was posted, as a link to its thread. */
function Time({ listed }: { listed: ChatMessage }): VNode | null {
  const { language, channel, isReadOnly } = usePage()
  const date = new Date(listed.at ?? Number.NaN)
  if (Number.isNaN(date.getTime())) return null
  const time = date.toLocaleTimeString(language, { hour: 'numeric', minute: '2-digit' })
  const href = isReadOnly ? undefined : hrefOf(channel, listed.threadId ?? getThreadAddress(listed))
  return html`<a class="time" href=${href} title=${date.toLocaleString(language)}><time datetime=${listed.at}>${time}</time></a>`
}
