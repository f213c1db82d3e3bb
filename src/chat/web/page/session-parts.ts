/** The components for a web chat with sign-in. The module is only loaded in that mode, so it contains its own texts. */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Language } from '../../../core/language.ts'
import { getAs, postAs } from './api.ts'
import { courseKind } from './hooks/use-course.ts'
import { html } from './html.ts'
import { usePage } from './page-context.ts'

const en = {
  signedIn: 'Signed in by link',
  signedInAs: (name: string) => `Signed in as ${name}`,
  signOut: 'Sign out',
  signedOut: 'You are not signed in',
  askForLink:
    'Ask the person who runs Quorum for a sign-in link, and open it in this browser. It works once, for 10 minutes.',
  useOtherChat: 'If your team has Quorum in Slack or Discord, you can use it there without a link.',
  makeLink: 'If you run Quorum, this command on its machine prints a link:',
  joinAgain: 'Join the class again',
}

const es: typeof en = {
  signedIn: 'Sesión iniciada por enlace',
  signedInAs: (name) => `Sesión iniciada como ${name}`,
  signOut: 'Cerrar sesión',
  signedOut: 'No has iniciado sesión',
  askForLink:
    'Pide un enlace de acceso a quien administra Quorum y ábrelo en este navegador. Sirve una sola vez, durante 10 minutos.',
  useOtherChat: 'Si tu equipo tiene Quorum en Slack o Discord, puedes usarlo allí sin enlace.',
  makeLink: 'Si tú administras Quorum, este comando en su máquina genera un enlace:',
  joinAgain: 'Entrar otra vez a la clase',
}

const stringsByLanguage = { en, es }

/** Shows who is signed in, and the sign-out button. */
export function SignedIn({ studentName }: { studentName: string | undefined }): VNode {
  const { language } = usePage()
  const strings = stringsByLanguage[language]
  const [name, setName] = useState<string>()
  // Ignore errors here, because the chat itself reports a missing session.
  useEffect(() => {
    getAs<{ identity?: string }>({ language }, '/api/me').then(
      ({ identity }) => setName(identity?.replace(/^web:/, '')),
      () => undefined,
    )
  }, [])
  const signOut = () =>
    postAs({ language }, '/api/sign-out', {}).then(
      () => location.reload(),
      () => undefined,
    )
  return html`<p class="signed-in">${name === undefined ? strings.signedIn : strings.signedInAs(studentName ?? name)}</p>
    ${name !== undefined && html`<button type="button" class="button" onClick=${signOut}>${strings.signOut}</button>`}`
}

/** The full-page notice for users without a session. Most of them have no shell access, so the command comes last. */
export function SignedOut({ language }: { language: Language }): VNode {
  const strings = stringsByLanguage[language]
  const help =
    courseKind === 'class'
      ? html`<p><a href="join">${strings.joinAgain}</a></p>`
      : html`<p>${strings.askForLink}</p><p>${strings.useOtherChat}</p>
          <p class="for-admins">${strings.makeLink} <code>quorum web-login NAME</code></p>`
  return html`<main class="signed-out"><h1>${strings.signedOut}</h1>${help}</main>`
}
