/**
 * Formats the result of a push notification (sent through ntfy or Pushover) as a line for a chat message, such as "Sent
 * to Ana (ntfy): accepted by the server".
 */
import { defineTexts, interpolate, type Language } from '../../../../core/language.ts'
import type { PushProblem, PushService } from './push.ts'

export const serviceNames: Record<PushService, string> = { ntfy: 'ntfy', pushover: 'Pushover' }

/** None of these texts claims that the phone rang, because the server's response doesn't prove that. */
const texts = defineTexts({
  en: {
    accepted: 'Sent to {to} ({service}): accepted by the server',
    retried: 'NOT sent yet to {to} ({service}): {why}. Trying again',
    failed: 'NOT sent to {to} ({service}): {why}',
    notOperator: '{to} answered in {service}, but only an operator can acknowledge, so the alerts go on',
    faults: {
      unreachable: 'the server cannot be reached',
      'no-answer': 'the server does not answer',
      untrusted: "the server's certificate is not trusted",
      'rate-limited': "the server's limit of messages is reached",
      'server-error': 'the server has an error',
      redirected: 'the URL in quorum.yaml redirects to another one',
      'bad-answer': 'something else answers at the URL in quorum.yaml',
      'bad-token': 'the server refuses the token in quorum.yaml',
      'bad-user': 'the user key in quorum.yaml is wrong, or has no active device',
      forbidden: 'access denied; check the token in quorum.yaml and its rights',
      refused: 'the server refuses the message; check the URL and the keys in quorum.yaml',
      'no-contact': "the worker's quorum.yaml lacks this contact",
      'not-needed': 'no longer needed',
    },
  },
  es: {
    accepted: 'Enviado a {to} ({service}): el servidor lo aceptó',
    retried: 'Aún NO se envió a {to} ({service}): {why}. Se reintenta',
    failed: 'NO se envió a {to} ({service}): {why}',
    notOperator: '{to} respondió en {service}, pero solo un operador puede reconocer, así que las alertas siguen',
    faults: {
      unreachable: 'no hay conexión con el servidor',
      'no-answer': 'el servidor no responde',
      untrusted: 'el certificado del servidor no es de confianza',
      'rate-limited': 'se alcanzó el límite de mensajes del servidor',
      'server-error': 'el servidor tiene un error',
      redirected: 'la URL de quorum.yaml redirige a otra',
      'bad-answer': 'en la URL de quorum.yaml responde otro servicio',
      'bad-token': 'el servidor rechaza el token de quorum.yaml',
      'bad-user': 'la clave de usuario de quorum.yaml es incorrecta, o no tiene un dispositivo activo',
      forbidden: 'acceso denegado; revisa el token de quorum.yaml y sus permisos',
      refused: 'el servidor rechaza el mensaje; revisa la URL y las claves de quorum.yaml',
      'no-contact': 'el quorum.yaml del worker no tiene este contacto',
      'not-needed': 'ya no hace falta',
    },
  },
})

/** Describes the result of a push notification. An undefined `problem` means that the server accepted it. */
export function describePush(
  { to, service, problem }: { to: string; service: PushService; problem: PushProblem | undefined },
  language: Language,
): string {
  const { accepted, retried, failed, notOperator, faults } = texts[language]
  const values = { to, service: serviceNames[service] }
  if (!problem) return interpolate(accepted, values)

  const { fault, status, isRetried } = problem
  if (fault === 'not-operator') return interpolate(notOperator, values)

  const why = status === undefined ? faults[fault] : `${faults[fault]} (HTTP ${status})`
  return interpolate(isRetried ? retried : failed, { ...values, why })
}
