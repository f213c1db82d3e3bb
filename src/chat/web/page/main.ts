/**
 * The entry point of the web chat's page, a Preact app that uses htm templates instead of JSX.
 *
 * `App` puts together the channel sidebar, the open channel's messages and input, and the cluster panel. In the
 * built-in course, some channels ("rooms") also have a panel with the lesson or the class. The channel and thread are
 * stored in the URL hash, preferences in localStorage, and messages come from the server's event stream.
 *
 * The page knows nothing about how commands work. It posts messages and clicks, and renders the bot's replies.
 */
import { render, type VNode } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { Language } from '../../../core/language.ts'
import { complete, postAction, postMessage, type Speaker, toApiError } from './api.ts'
import { readApprover, withApproverButton } from './approver-button.ts'
import { Composer } from './composer.ts'
import type { Room } from './course/parts.ts'
import { ErrorPart } from './error-part.ts'
import { type Channel, useChannel } from './hooks/use-channel.ts'
import { useClusterPanel } from './hooks/use-cluster-panel.ts'
import { courseKind, useCourse } from './hooks/use-course.ts'
import { useUnread } from './hooks/use-unread.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { withLocalTimes } from './local-times.ts'
import { MessageList } from './message-list.ts'
import { withoutTakenSteps } from './newest-step.ts'
import { OpenIncidents } from './open-incidents.ts'
import { type Page, PageContext } from './page-context.ts'
import { hrefOf, isDirect, type Route, useRoute } from './route.ts'
import { remember, useSettings } from './settings.ts'
import { ChannelName, Sidebar } from './sidebar.ts'
import { type Strings, stringsByLanguage } from './texts.ts'
import { findThread, groupIntoThreads, withoutPicturesOfOthers } from './timeline.ts'

const usesSignIn = document.documentElement.dataset.signIn === 'link'
const sessionParts = usesSignIn ? await import('./session-parts.ts') : undefined

/**
 * Shows the chat, or the signed-out page once the server has rejected the session. That unmounts the chat, which ends
 * all of its polling. The user may sign in from another tab, so we try again when they return to this one.
 */
function Root(): VNode {
  const [signedOutLanguage, setSignedOutLanguage] = useState<Language>()
  useEffect(() => {
    const tryAgain = () => document.visibilityState === 'visible' && setSignedOutLanguage(undefined)
    document.addEventListener('visibilitychange', tryAgain)
    return () => document.removeEventListener('visibilitychange', tryAgain)
  }, [])

  if (sessionParts && signedOutLanguage) return html`<${sessionParts.SignedOut} language=${signedOutLanguage} />`
  return html`<${App} onSignedOut=${setSignedOutLanguage} />`
}

function App({ onSignedOut }: { onSignedOut(language: Language): void }): VNode | null {
  // The user's preferences, the open channel and its live messages.
  const [settings, updateSettings] = useSettings()
  const { user, language, theme, history } = settings
  const route = useRoute(settings.channel)
  const { channel } = route
  const speaker = useMemo<Speaker>(() => ({ user: usesSignIn ? undefined : user, language }), [user, language])
  const chat = useChannel(channel, settings.read[channel], route.thread)
  useEffect(() => {
    if (chat.fault?.code === 'sign-in') onSignedOut(language)
  }, [chat.fault])

  // `course` is the user's role in the course, and `course.parts` is its lazily loaded UI module. Rooms have their own
  // sidebar section, so we leave them out of `channels`.
  const course = useCourse(speaker)
  const rooms = useMemo(() => course?.parts.roomsOf(course, language) ?? [], [course, language])
  const room = rooms.find((other) => other.channel === channel)
  // Each student has a private practice channel.
  const isPractice = channel === course?.channel
  const channels = useUnread(channel, chat.timeline, settings, updateSettings).filter(
    ({ name }) => !rooms.some((other) => other.channel === name),
  )
  const roomKind = isPractice ? 'practice' : 'class'
  const panel = useClusterPanel(speaker, channel, isPractice || room ? roomKind : 'channel')

  // On a narrow screen, the sidebar is a drawer behind the menu button.
  const [isDrawerOpen, setDrawerOpen] = useState(false)
  const menuButton = useRef<HTMLButtonElement>(null)
  const closeDrawer = () => {
    if (!isDrawerOpen) return
    setDrawerOpen(false)
    menuButton.current?.focus()
  }

  const [draft, setDraft] = useState<{ text: string }>()
  const [sentLineCount, setSentLineCount] = useState(0)
  const channelTitle = isDirect(channel) ? stringsByLanguage[language].directMessages : `#${channel}`
  useDocumentAttributes(language, theme, room?.title ?? channelTitle)

  // The context through which all components get the language and send clicks.
  const page = useMemo<Page>(
    () => ({
      strings: stringsByLanguage[language],
      language,
      speaker,
      channel,
      studentName: isPractice ? course.name : undefined,
      async act(click) {
        // The lab's "Speak as …" button only switches the user on this page. All other clicks go to the server.
        const approver = readApprover(click.actionId)
        if (approver === undefined) return postAction(speaker, click).then(() => undefined, toApiError)

        updateSettings({ user: approver })
        return undefined
      },
      suggest: (text) => {
        if (route.tab) location.hash = hrefOf(channel)
        setDraft({ text })
      },
      scrollToNewest: () => setSentLineCount((count) => count + 1),
    }),
    [speaker, language, channel, route, course],
  )
  const { strings } = page

  // The tour is only offered in the shared lab (the simulated cluster), where users can switch identities.
  const isSharedLab = panel.Tour !== undefined
  const allThreads = useMemo(() => {
    const timeline = withLocalTimes(withoutPicturesOfOthers(chat.timeline, speaker.user), language)
    const threads = withoutTakenSteps(groupIntoThreads(timeline))
    return isSharedLab ? withApproverButton(threads, user, strings.speakAs) : threads
  }, [chat.timeline, speaker.user, language, isSharedLab])
  const thread = route.thread === undefined ? undefined : findThread(allThreads, route.thread)

  /** Switches to the channel `to` and posts the message there. */
  const postAndShow = (text: string, to = channel) => {
    location.hash = hrefOf(to)
    page.scrollToNewest()
    return postMessage(speaker, to, text).then(() => undefined, toApiError)
  }
  const send = (text: string) => {
    updateSettings({ history: remember(history, text) })
    // `learn` commands are answered in the student's own channel, so send them there from any channel.
    if (isPractice || (course?.mayStudy && course.parts.isLearnLine(text))) return postAndShow(text, course.channel)
    page.scrollToNewest()
    // A user without a role can read a channel once they have posted in it, so reconnect if reading had failed.
    const reconnectIfFailed = () => chat.fault && chat.reconnect()
    return postMessage(speaker, channel, text, thread?.card.id).then(reconnectIfFailed, toApiError)
  }

  const starters = room?.starters ?? panel.starters ?? strings.starters
  const { summary } = panel
  const resetAt = panel.lab && !panel.lab.course ? new Date(panel.lab.startedAt * 1000).toISOString() : undefined
  // The lab's panel re-renders the app every second, so memoize the message list.
  const messages = useMemo(() => {
    let shown = allThreads
    if (route.thread !== undefined) shown = thread ? [thread] : []
    // An open thread is loaded as a whole, so only the channel has earlier messages.
    const from = route.thread === undefined ? chat.from : undefined
    const isLoading =
      route.thread !== undefined && chat.from !== undefined && !chat.loadedThreads.includes(route.thread)
    return html`<${MessageList} key=${`${channel}/${route.thread}`} threads=${shown} isThread=${route.thread !== undefined}
      loaded=${chat.link === 'live' && !isLoading} from=${from} onEarlier=${chat.loadEarlier} resetAt=${resetAt}
      firstUnread=${chat.firstUnread} starters=${starters} summary=${summary} sentLineCount=${sentLineCount} />`
  }, [route, allThreads, chat.link, chat.from, chat.firstUnread, resetAt, starters, summary, sentLineCount])

  // In `quorum class` every channel is a room, whose title and panel come with the course.
  if (courseKind === 'class' && !course) return null

  // Choose the layout. `tabs` has the label of each tab that is available, and we fall back to the chat for any other.
  const hasCluster = panel.view !== undefined
  const hasLab = panel.isSimulated
  const tabs = { panel: room?.tab, chat: strings.chat, cluster: hasCluster && strings.cluster }
  const tab = route.tab && tabs[route.tab] ? route.tab : 'chat'
  const classes = [
    'app',
    hasLab && 'has-lab',
    hasCluster && settings.cluster && 'with-cluster',
    room && 'with-panel',
    `tab-${tab}`,
  ]

  return html`<${PageContext.Provider} value=${page}>
    <div class=${[...classes, isDrawerOpen && 'drawer'].filter(Boolean).join(' ')}>
      <${Sidebar} settings=${settings} change=${updateSettings} channel=${channel} channels=${channels} course=${course} session=${sessionParts && html`<${sessionParts.SignedIn} studentName=${course?.name} />`} open=${isDrawerOpen} onClose=${closeDrawer} />
      <div class="veil" onClick=${closeDrawer}></div>
      <header class="top">
        <button type="button" class="icon-button menu" ref=${menuButton} aria-label=${strings.menu} aria-expanded=${isDrawerOpen} aria-controls="sidebar" onClick=${() => setDrawerOpen(!isDrawerOpen)}>
          <${Icon} name="menu" />${channels.some(({ unread }) => unread) && html`<span class="unread"></span>`}
        </button>
        <${Heading} route=${route} room=${room} strings=${strings} />
        ${hasLab && html`<span class="badge">${strings.simulated}</span>`}
        ${(hasCluster || room) && html`<${Tabs} channel=${channel} names=${tabs} open=${tab} />`}
        ${
          hasCluster &&
          html`<button type="button" class="button small show-cluster" aria-pressed=${settings.cluster} onClick=${() => updateSettings({ cluster: !settings.cluster })}><${Icon} name="nodes" />${strings.cluster}</button>`
        }
      </header>
      <${OpenIncidents} key=${channel} threads=${allThreads} />
      ${course && room && html`<${course.parts.Panel} member=${course} room=${room} speaker=${speaker} lab=${panel.lab} threads=${allThreads} post=${postAndShow} />`}
      <main class="chat" aria-label=${strings.chat}>
        ${messages}
        ${panel.Tour && html`<${panel.Tour} lab=${panel.lab} threads=${allThreads} chat=${chat} settings=${settings} change=${updateSettings} />`}
        <${ConnectionStatus} chat=${chat} strings=${strings} />
        <${Composer} key=${channel} draft=${draft} history=${history} onSend=${send}
          ask=${(text: string, signal: AbortSignal) => complete(speaker, channel, text, signal)} />
      </main>
      ${panel.view}
      <${Announcement} chat=${chat} strings=${strings} />
    </div>
  <//>`
}

/** Shows the channel name. In a thread, the name links back to the channel. */
function Heading({
  route: { channel, thread },
  room,
  strings,
}: {
  route: Route
  room: Room | undefined
  strings: Strings
}): VNode {
  const name = room?.title ?? html`<${ChannelName} name=${channel} />`
  if (thread === undefined) return html`<h1>${name}</h1>`
  return html`<h1><a href=${hrefOf(channel)}><${Icon} name="back" />${name}</a><span class="where">${strings.thread}</span></h1>`
}

/** The tabs that switch between the lesson, the chat and the cluster on a phone. Tabs without a name are skipped. */
function Tabs({ channel, names, open }: { channel: string; names: object; open: string }): VNode {
  const links = Object.entries(names).map(([tab, name]) => {
    const href = tab === 'chat' ? hrefOf(channel) : hrefOf(channel, tab)
    return name && html`<a href=${href} aria-current=${tab === open ? 'page' : undefined}>${name}</a>`
  })
  return html`<nav class="tabs">${links}</nav>`
}

function ConnectionStatus({ chat, strings }: { chat: Channel; strings: Strings }): VNode | null {
  const note = (icon: string, text: string): VNode =>
    html`<p class="line-note" role="status"><${Icon} name=${icon} />${text}</p>`
  if (chat.link === 'live') return chat.isHistoryReplaced ? note('info', strings.historyReplaced) : null
  // Don't show `unreachable` as an error, because we keep retrying and the notice below says so.
  if (chat.fault && chat.fault.code !== 'unreachable') return html`<${ErrorPart} error=${chat.fault} alert=${true} />`
  if (chat.link === 'connecting') return note('running', strings.connecting)
  return html`<p class="line-note is-warning" role="alert"><${Icon} name="running" />${strings.reconnecting}</p>`
}

/** Announces the latest new message or state change to screen readers. Progress updates aren't announced. */
function Announcement({ chat, strings }: { chat: Channel; strings: Strings }): VNode {
  const message = chat.news?.message
  return html`<div class="unseen" role="status" aria-live="polite" id="aloud">${message && `${message.title}: ${strings.states[message.state]}`}</div>`
}

function useDocumentAttributes(language: string, theme: string, title: string): void {
  useEffect(() => {
    document.documentElement.lang = language
  }, [language])
  useEffect(() => {
    document.documentElement.dataset.theme = theme
  }, [theme])
  useEffect(() => {
    document.title = `${title} · Quorum`
  }, [title])
}

const rootElement = document.getElementById('app')
if (rootElement) render(html`<${Root} />`, rootElement)
