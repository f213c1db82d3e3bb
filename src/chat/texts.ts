/**
 * The English and Spanish texts that the Slack and Discord adapters show themselves, such as delivery errors and the
 * labels of forms and of Slack's Home tab.
 */
import { defineTexts, interpolate, type Language, pickLanguage } from '../core/language.ts'
import type { Message } from '../core/message.ts'

const en = {
  notStored:
    'Redis does not answer or cannot store anything: nothing was done. Try again in half a minute. If it is urgent, use Proxmox directly.',
  tooLate: 'Slack did not open the form in time. Press the button again.',
  otherServer: 'Quorum takes no commands in this server.',
  lacksPermissions:
    'Quorum cannot answer in this channel, so nothing was done. In Edit Channel → Permissions, add Quorum and allow: {permissions}. Then try again.',
  // These three keys are Discord's own identifiers for the permissions that `lacksPermissions` lists.
  ViewChannel: 'View Channel',
  SendMessages: 'Send Messages',
  SendMessagesInThreads: 'Send Messages in Threads',
  notInThread:
    'Quorum is not in this private thread, so nothing was done. Mention @Quorum here to add it, then try again.',
  noDirectMessage:
    'Quorum could not send you a direct message, and your job waits for your answer. Press Show: only you will see the message.',
  show: 'Show',
  moreOptions: 'More options ({count})',
  notSet: 'Not set',
  formClosed: 'This form has expired or was closed. Type the command again.',
  noMoreOptions: 'The other options could not be loaded. Press the button again.',
  hiddenColumns: 'Columns not shown:',
  notYours: 'This message is for another person, or has expired.',
  noFilesInDiscord:
    'Discord did not accept the files. Check that Quorum has the permission Attach Files here, then ask again.',
  noFilesInSlack: 'Quorum can share files only in channels that it has joined. Type `/invite @Quorum`, then ask again.',
  notInChannel: 'Only you see this, because Quorum cannot post here. In a channel, add it with `/invite @Quorum`.',
  movedHere: 'Quorum can no longer post where this began, so it continues here.',
  // Slack's Home tab.
  waitsForYou: 'Waiting for you',
  openIncidents: 'Open incidents',
  none: 'None',
  open: 'Open',
  refresh: 'Refresh',
  updated: 'Updated {time}',
  clusterNamed: 'Cluster {name}',
  clusterSilent: 'Cluster {name} has not answered yet',
  clusterUnreadable: 'Cluster {name} cannot be read',
  awaitsApproval: '{who} needs your approval. Expires {time}.',
  awaitsConfirmation: 'Needs your confirmation. Expires {time}.',
  cardElsewhere: 'Its card is not in one of your Slack channels.',
  homeNoRole: 'You have no role in Quorum. Ask an admin for one, or send `help` in the Messages tab.',
  homeUnreadable: 'Quorum could not read its data. Press Refresh in half a minute.',
  // Notices about a message that we didn't run, or a reply that went elsewhere or wasn't delivered.
  editIgnored: 'Quorum does not run edited messages. To run this command, send it as a new message.',
  sentDirectly: 'This answer is private, so it goes to your direct messages with Quorum, with its files.',
  privateNotSent: 'The answer was not sent',
  answerRefused: 'The chat refused it ({reason}). If you ordered a change, `job list` shows what became of it.',
  allowDirectMessages:
    'It is private, and Quorum could not send you a direct message. Allow direct messages from Quorum, then ask again.',
  seeDirectMessages: 'Progress, the result and any files are in your direct messages with Quorum.',
} as const

const strings = defineTexts({
  en,
  es: {
    notStored:
      'Redis no responde o no puede guardar nada: no se hizo nada. Inténtalo de nuevo en medio minuto. Si es urgente, usa Proxmox directamente.',
    tooLate: 'Slack no abrió el formulario a tiempo. Presiona el botón otra vez.',
    otherServer: 'Quorum no recibe órdenes en este servidor.',
    lacksPermissions:
      'Quorum no puede responder en este canal, así que no se hizo nada. En Editar canal → Permisos, agrega a Quorum y permite: {permissions}. Luego inténtalo de nuevo.',
    ViewChannel: 'Ver canal',
    SendMessages: 'Enviar mensajes',
    SendMessagesInThreads: 'Enviar mensajes en hilos',
    notInThread:
      'Quorum no está en este hilo privado, así que no se hizo nada. Menciona a @Quorum aquí para agregarlo e inténtalo de nuevo.',
    noDirectMessage:
      'Quorum no pudo enviarte un mensaje directo, y tu trabajo espera tu respuesta. Presiona Ver: solo tú verás el mensaje.',
    show: 'Ver',
    moreOptions: 'Más opciones ({count})',
    notSet: 'Sin indicar',
    formClosed: 'Este formulario venció o se cerró. Escribe el comando de nuevo.',
    noMoreOptions: 'No se pudieron cargar las demás opciones. Presiona el botón otra vez.',
    hiddenColumns: 'Columnas que no se muestran:',
    notYours: 'Este mensaje es para otra persona, o ya venció.',
    noFilesInDiscord:
      'Discord no aceptó los archivos. Revisa que Quorum tenga aquí el permiso Adjuntar archivos y pídelos de nuevo.',
    noFilesInSlack:
      'Quorum solo puede compartir archivos en canales de los que es miembro. Escribe `/invite @Quorum` y pídelos de nuevo.',
    notInChannel:
      'Solo tú ves esto, porque Quorum no puede publicar aquí. En un canal, agrégalo con `/invite @Quorum`.',
    movedHere: 'Quorum ya no puede publicar donde esto empezó, así que continúa aquí.',
    waitsForYou: 'Tus pendientes',
    openIncidents: 'Incidentes abiertos',
    none: 'Ninguno',
    open: 'Abrir',
    refresh: 'Actualizar',
    updated: 'Actualizado: {time}',
    clusterNamed: 'Clúster {name}',
    clusterSilent: 'El clúster {name} aún no responde',
    clusterUnreadable: 'No se puede leer el clúster {name}',
    awaitsApproval: '{who} necesita tu aprobación. Vence: {time}.',
    awaitsConfirmation: 'Necesita tu confirmación. Vence: {time}.',
    cardElsewhere: 'Su tarjeta no está en tus canales de Slack.',
    homeNoRole: 'No tienes un rol en Quorum. Pídelo a un admin, o escribe `ayuda` en la pestaña Mensajes.',
    homeUnreadable: 'Quorum no pudo leer sus datos. Presiona Actualizar en medio minuto.',
    editIgnored: 'Quorum no ejecuta mensajes editados. Para ejecutar este comando, envíalo en un mensaje nuevo.',
    sentDirectly: 'Esta respuesta es privada, así que va a tus mensajes directos con Quorum, con sus archivos.',
    privateNotSent: 'No se envió la respuesta',
    answerRefused: 'El chat la rechazó ({reason}). Si pediste un cambio, `job list` muestra qué pasó con él.',
    allowDirectMessages:
      'Es privada, y Quorum no pudo enviarte un mensaje directo. Permite los mensajes directos de Quorum y pídela de nuevo.',
    seeDirectMessages: 'El progreso, el resultado y los archivos están en tus mensajes directos con Quorum.',
  },
})

/** Returns one of these texts in the language that matches `locales`, or in English. */
export const translate = <Key extends keyof typeof en>(
  key: Key,
  locales: readonly string[],
): (typeof strings.en)[Key] => strings[pickLanguage(...locales) ?? 'en'][key]

/** Builds the notice that replaces an undeliverable private reply. Others may see it, so it reveals no content. */
export const describeUnsentAnswer = (language: Language): Message => ({
  title: strings[language].privateNotSent,
  state: 'warning',
  text: strings[language].allowDirectMessages,
})

/**
 * Builds the notice that replaces a reply that the platform rejects in every format. It repeats none of the reply's
 * text, because that may be what was rejected.
 */
export const describeRefusedAnswer = (reason: string, language: Language): Message => ({
  title: strings[language].privateNotSent,
  state: 'warning',
  text: interpolate(strings[language].answerRefused, { reason }),
})
