/**
 * The guided tour of the lab (a simulated cluster): a box above the input that shows one step at a time.
 *
 * A step's button sends its command as if the user had typed it, and the reply appears in the chat. The tour never
 * confirms or approves anything. The user does that on the card, as they would in Slack or Discord.
 */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { postAs, postMessage, toApiError } from '../api.ts'
import { ErrorPart } from '../error-part.ts'
import type { Channel } from '../hooks/use-channel.ts'
import { html } from '../html.ts'
import { Icon } from '../icons.ts'
import { findNewestStep } from '../newest-step.ts'
import { usePage } from '../page-context.ts'
import { hrefOf } from '../route.ts'
import type { Settings } from '../settings.ts'
import type { Thread } from '../timeline.ts'
import type { ApiError, ChatMessage, Lab } from '../wire.ts'
import { findTourProgress, isTestedNodeOff, type OpenStep, type TourProgress } from './tour-progress.ts'
import { type TourStep, testedNode } from './tour-steps.ts'

/** The lab users that the tour needs. Only an admin may join a node, and nobody may approve their own drill. */
const requester = 'admin'
const colleague = 'operator'

/** How much to speed up the simulated clock. In real time, the drill alone takes several minutes. */
const tourSpeed = 10

const en = {
  title: 'Tour',
  end: 'End the tour',
  introduction: `This tour shows how to create VMs and an HA group, test failover and answer an alert. It speeds the lab's clock up to ${tourSpeed}×.`,
  send: 'Send this command',
  running: 'The card above shows the progress.',
  confirmation: 'Read the plan on the card above. Confirm with its first button.',
  approval: `Another person must approve. To be your colleague, choose ${colleague} under “Speak as” in the menu, or press:`,
  speakAsColleague: `Speak as ${colleague}`,
  approveNow: `You are speaking as ${colleague}. Press Approve on the card above.`,
  unnoticed: `${testedNode} is off. Wait until Quorum notices.`,
  moving: `Wait until HA has moved web1 to ${testedNode}. If it stays, type: vm migrate web1 ${testedNode}`,
  failed: 'This step did not finish, and its card says why. Try again, or start over with “Reset lab” under Cluster.',
  followFailover: `The incident's card shows what HA does with web1. When web1 has recovered, start ${testedNode} again.`,
  powerOn: `Power on ${testedNode}`,
  finished: 'That was the tour. Ask “what is down?”, type help, or begin the course with learn start.',
}

const es: typeof en = {
  title: 'Recorrido',
  end: 'Terminar el recorrido',
  introduction: `Este recorrido muestra cómo crear VM y un grupo de HA, probar el failover y atender una alerta. Acelera el reloj del laboratorio a ${tourSpeed}×.`,
  send: 'Enviar este comando',
  running: 'La tarjeta de arriba muestra el avance.',
  confirmation: 'Lee el plan en la tarjeta de arriba. Confirma con su primer botón.',
  approval: `Otra persona debe aprobar. Para ser tu colega, elige ${colleague} en «Hablar como», en el menú, o presiona:`,
  speakAsColleague: `Hablar como ${colleague}`,
  approveNow: `Estás hablando como ${colleague}. Presiona Aprobar en la tarjeta de arriba.`,
  unnoticed: `${testedNode} está apagado. Espera a que Quorum lo detecte.`,
  moving: `Espera a que HA mueva web1 a ${testedNode}. Si no se mueve, escribe: vm migrar web1 ${testedNode}`,
  failed:
    'Este paso no terminó, y su tarjeta dice por qué. Inténtalo otra vez, o empieza de nuevo con «Restablecer», en Clúster.',
  followFailover: `La tarjeta del incidente muestra qué hace HA con web1. Cuando web1 se recupere, vuelve a encender ${testedNode}.`,
  powerOn: `Encender ${testedNode}`,
  finished: 'Ese fue el recorrido. Pregunta «¿qué está caído?», escribe ayuda o empieza el curso con aprender empezar.',
}

const stringsByLanguage = { en, es }

interface TourProps {
  lab: Lab
  threads: readonly Thread[]
  chat: Pick<Channel, 'from' | 'link'>
  settings: Settings
  change(settings: Partial<Settings>): void
}

/** The text that the tour shows, and the button below it. */
interface Prompt {
  text: string
  button?: TourButtonProps
}

export function Tour(props: TourProps): VNode | null {
  const { lab, threads, settings, change } = props
  const page = usePage()
  const { language, channel } = page
  const strings = stringsByLanguage[language]
  const messages = threads.map(({ card }) => card)
  const progress = useProgress(messages, props)
  const isEnded = settings.tourEndedIn === lab.startedAt

  // Scroll to the buttons that the tour refers to. On a phone, they are at the end of a card taller than the screen.
  useEffect(() => {
    if (isEnded || (progress.state !== 'confirmation' && progress.state !== 'approval')) return
    document
      .querySelector('.thread:last-child > .card.state-waiting .marks:last-child')
      ?.scrollIntoView({ block: 'nearest' })
  }, [progress.state, settings.user])
  if (isEnded || progress.state === 'not-offered') return null

  const speaker = { user: requester, language }
  const switchPower = (power: 'on' | 'off'): Promise<unknown> =>
    postAs(speaker, `/api/lab/nodes/${testedNode}`, { power })

  async function takeStep(step: TourStep): Promise<void> {
    // Go to the channel, since the reply wouldn't be visible from an open thread.
    location.hash = hrefOf(channel)
    page.scrollToNewest()
    if (lab.clock.speed < tourSpeed) await postAs(speaker, '/api/lab/clock', { speed: tourSpeed })
    await (step.kind === 'power-cut' ? switchPower('off') : postMessage(speaker, channel, step[language].button))
    // Switch back to the requester, in case the user approved the previous step as the colleague.
    change({ user: requester })
  }

  function describeStep({ state, step }: OpenStep): Prompt {
    const shown = step[language].button
    const wording = step.kind === 'power-cut' ? { label: shown } : { label: strings.send, command: shown }
    const button = { ...wording, act: () => takeStep(step) }
    if (state === 'ready') return { text: step[language].text, button }
    if (state === 'failed') return { text: strings.failed, button }
    if (state !== 'approval') return { text: strings[state] }

    if (settings.user === colleague) return { text: strings.approveNow }
    const act = async (): Promise<void> => change({ user: colleague })
    return { text: strings.approval, button: { label: strings.speakAsColleague, act } }
  }

  function describeEnd(): Prompt {
    if (!isTestedNodeOff(lab)) return { text: strings.finished }
    return { text: strings.followFailover, button: { label: strings.powerOn, act: () => switchPower('on') } }
  }

  const { text, button } = progress.state === 'finished' ? describeEnd() : describeStep(progress)
  const isNotStarted = progress.state === 'ready' && progress.number === 1
  const cardStep = findNewestStep(threads)
  // An open question on a card takes priority over the tour's button. The exception is an approval, where the tour's
  // button switches to the user who can approve.
  const isQuestionOpen = cardStep?.kind === 'question' && progress.state !== 'approval'
  // A user who hasn't started the tour is following the cards' buttons instead.
  const followsCards = isNotStarted && cardStep !== undefined
  const isHighlighted = !isQuestionOpen && !followsCards

  return html`<section class="tour" aria-label=${strings.title}>
    <header>
      <strong>${strings.title}</strong>
      <span>${progress.state !== 'finished' && page.strings.step(progress.number, progress.stepCount)}</span>
      <button type="button" class="icon-button" aria-label=${strings.end} title=${strings.end}
        onClick=${() => change({ tourEndedIn: lab.startedAt })}><${Icon} name="close" /></button>
    </header>
    ${isNotStarted && html`<p class="introduction">${strings.introduction}</p>`}
    <p aria-live="polite">${text}</p>
    ${button && html`<${TourButton} key=${`${button.command ?? button.label} ${messages.length}`} ...${button} isHighlighted=${isHighlighted} />`}
  </section>`
}

/** Returns the tour's progress, and stores it for a later visit that only loads the newest messages. */
function useProgress(messages: ChatMessage[], { lab, chat, settings: { tourDone }, change }: TourProps): TourProgress {
  const run = `${usePage().channel} ${lab.startedAt}`
  const lacksMessages = chat.from !== undefined && Date.parse(chat.from) > lab.startedAt * 1000
  const progress = findTourProgress(messages, lab, lacksMessages && tourDone?.run === run ? tourDone.stepCount : 0)

  const stepCount = 'number' in progress ? progress.number - 1 : Number.MAX_SAFE_INTEGER
  useEffect(() => {
    if (chat.link === 'live' && messages.length > 0) change({ tourDone: { run, stepCount } })
  }, [stepCount, chat.link])
  return progress
}

interface TourButtonProps {
  label: string
  /** The command, which is shown above the button so that users learn what to type. */
  command?: string
  act(): Promise<unknown>
}

/**
 * A button that disables itself when clicked, so that a double tap can't create a second VM. It is enabled again if the
 * request fails, or when a new message changes its `key`.
 */
function TourButton({ label, command, act, isHighlighted }: TourButtonProps & { isHighlighted: boolean }): VNode {
  const [isSent, setSent] = useState(false)
  const [fault, setFault] = useState<ApiError>()

  async function click(): Promise<void> {
    setSent(true)
    const error = await act().then(() => undefined, toApiError)
    setFault(error)
    if (error) setSent(false)
  }
  return html`<div class="actions">${command && html`<code>${command}</code>`}<button type="button" class=${isHighlighted ? 'button primary' : 'button'} disabled=${isSent} onClick=${click}>${label}</button></div>
    ${fault && html`<${ErrorPart} error=${fault} alert=${true} />`}`
}
