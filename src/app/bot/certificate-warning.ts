/**
 * Warns the channels that the bot's public listener is closed because its TLS certificate can't be used.
 *
 * The bot keeps running in that case, since its alerts matter more than the listener. But nobody would notice that the
 * webhooks and the pages for passwords are missing until they were needed.
 */
import { defineTexts, interpolate } from '../../core/language.ts'
import { postWarning } from '../post-warning.ts'
import type { Runtime } from '../runtime.ts'

const texts = defineTexts({
  en: {
    title: 'Quorum cannot use its TLS certificate',
    text: 'Its webhooks and its pages for passwords are off. Commands and alerts still work. `doctor` names the file of `http.tls` to repair; then restart Quorum. The error was: {reason}',
  },
  es: {
    title: 'Quorum no puede usar su certificado TLS',
    text: 'Sus webhooks y sus páginas para contraseñas están apagados. Los comandos y las alertas siguen funcionando. `doctor` indica qué archivo de `http.tls` debes reparar; luego reinicia Quorum. El error fue: {reason}',
  },
})

/** Posts the warning. Its key contains the date, so a bot that keeps restarting posts it only once a day. */
export function warnOfUnusableCertificate(runtime: Runtime, { code, message }: NodeJS.ErrnoException): Promise<void> {
  const today = new Date().toISOString().slice(0, 10)
  return postWarning(runtime, `http-tls-${today}`, (language) => ({
    title: texts[language].title,
    text: interpolate(texts[language].text, { reason: code ?? message }),
  }))
}
