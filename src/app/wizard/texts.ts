/** The English and Spanish texts of the `quorum setup` wizard. `{name}` marks a placeholder. */
import { createTranslate, defineTranslation, type Language, type Translate } from '../../core/language.ts'
import type { Placeholders } from '../../core/placeholders.ts'

const en = {
  intro: 'Quorum setup. Nothing is saved before the last question.',
  yes: 'Yes',
  cancelled: 'Cancelled.',
  flagMissing: 'Missing option {flag}: {message}\nAll options: quorum setup --help',
  folderUnwritable: 'Cannot write to {folder} ({why}). Run quorum setup in a folder of your own.',
  nameMalformed: 'Use only letters, digits, dots, hyphens and underscores.',
  tokenMalformed: 'This is not a token: it has spaces or other characters that tokens do not have. Copy it again.',

  node: 'Address of a Proxmox node, such as 10.0.0.1 or pve1.example.com',
  nodeMalformed: 'Write a name or an IP address, or https://ADDRESS:8006. Proxmox does not answer over http.',
  nodeSilent: '{endpoint} does not answer ({why}). Check the address, the port and the firewall.',
  noNodeAnswers: 'No node answers. Give the address of one that is online.',
  clusterName: 'Name of this cluster. A configured name ({names}) replaces its addresses; a new name adds a cluster',
  nodeOfOtherCluster: 'This address belongs to the cluster {name}. Use that name.',
  certificate:
    'Certificate of {endpoint}\nSubject: {subject}\nIssuer: {issuer}\nValid until: {date}\nFingerprint (SHA-256):\n{fingerprint}',
  compareCertificate:
    'Compare it on the node: System → Certificates, or pvenode cert info.\nSee pveproxy-ssl.pem if it is listed, otherwise pve-ssl.pem.',
  sameFingerprint: 'Is the fingerprint the same?',
  fingerprintMissing:
    'The certificate is not confirmed. If the node shows the same fingerprint, add: --fingerprint {fingerprint}',
  fingerprintDiffers:
    'The certificate of {endpoint} does not match --fingerprint. Compare it on that node with pvenode cert info: pveproxy-ssl.pem if it is listed, otherwise pve-ssl.pem.',
  authorityDiffers:
    '{path} does not verify the certificate. Give --ca the PEM file of its issuer, and --node a name that the certificate has.',
  pinned:
    'No known authority verifies this address, so the fingerprint is pinned. Run quorum setup again after each renewal of the certificate.\nTo avoid that, use the name in the certificate as the address, and --ca FILE for a company certificate.',

  method: 'How does Quorum get its API tokens?',
  methodLogin: 'Log in once as {user} to create or update the role and tokens',
  methodToken: 'Paste an API token',
  methodKeep: 'Keep the saved tokens',
  savedTokenRefused: 'Proxmox refuses the saved token {token}.',
  password: 'Password of {user} (it is not saved)',
  passwordRefused: 'Proxmox refuses the login. Use the password of the web interface of this node.',
  secondFactor: 'Second factor: TOTP code, recovery key or Yubico OTP',
  secondFactorRefused:
    'Proxmox refuses the second factor. Try the next code. With only WebAuthn, start again and paste an API token.',
  tokenId: 'Token ID, such as quorum@pve!bot',
  tokenIdMalformed: 'Write USER@REALM!NAME, without the secret. In a shell, put it in single quotes.',
  tokenSecret: 'Secret of the token',
  tokenRefused:
    'Proxmox refuses the token. Check its ID and secret, and that neither it nor its user is disabled or expired: Datacenter → Permissions.',
  tokenCannotRead: '{token} is valid, but cannot see the whole cluster. Run this on a node, then try again:\n{line}',
  proxmoxFailed: 'The request to Proxmox failed: {why}',
  versionOld: 'Proxmox VE {version} is too old. Upgrade it to 7.2 or newer.',
  proxmoxConnected: 'Connected to Proxmox VE {version}',
  screens:
    'Show the screens of VMs in the chat?\nThe acting token then gets VM.Console, which allows typing as well as looking.',
  screensNo: 'No',
  screensYes: 'Yes, give it VM.Console',
  screensOn: 'Screens are on: {token} has VM.Console.',
  screensNeedLogin:
    'Screens stay off: {token} lacks VM.Console. Run quorum setup --screens and log in, or run as root on a node:\n{lines}',
  screensNeedTwoTokens:
    'Screens stay off: the bot uses {token} too, and must not have VM.Console. Run quorum setup --screens and log in to get two tokens.',
  screensReachBot:
    "The bot's token {token} would have VM.Console too. Give it privilege separation and only the roles PVEAuditor and QuorumLogs, or leave screens off.",
  logsMissing:
    '{token} lacks Sys.Syslog, so Quorum cannot tell why a node went down. Run quorum setup again and log in, or run as root on a node:\n{lines}',
  privilegesMissing:
    '{token} lacks {missing}. Commands that need them will fail. For the lines that add them: quorum doctor',

  chat: 'Which chat do you use?',
  chatKeep: 'Keep the chat settings',
  chatWeb: "Quorum's own web chat",
  apiUrlMalformed: 'The API address must end in {ending} and use https, or http on this machine.',
  chatTokenFailed: 'The test of the token failed ({why}). Copy it again, and check the connection of this machine.',
  memberUnread: 'Could not look up this person ({why}). Copy the ID from their profile.',
  notFound: 'Not found: {typed}. Write the whole name or the ID.',
  notFoundButSimilar: 'Not found: {typed}. Did you mean {similar}?',
  ambiguous: 'Several are named {typed}: {matches}. Write the ID.',
  channel: 'Channel for alerts and commands: name, link or ID. It gets a test message',
  testMessage: 'Test message from quorum setup: Quorum can post alerts in this channel.',
  testMessageSent: 'Test message sent',
  slackCreate: 'Open this link to create the Slack app:',
  slackManifest:
    'If Slack has not filled in the app Quorum, choose From a manifest, press Continue, and paste this line as JSON in place of the example:',
  slackInstall:
    'Choose your workspace and press Next, then Create and Install (or Create). If the last page shows both tokens under Your app credentials, copy them from there.',
  slackBotToken: 'Bot token (xoxb-…): Your app credentials, or Install App → Install to Workspace',
  slackAppToken:
    'App-level token (xapp-…): Basic Information → App-Level Tokens. If there is none yet, generate one with the scope connections:write',
  slackTokenPrefix: 'This is another token. Copy the one that begins with {prefix}',
  slackTokenRotation:
    'This app has token rotation: its tokens expire after 12 hours, and Quorum does not renew them. Rotation cannot be turned off, so create a new app without it: quorum register slack',
  slackScopesMissing: 'The app lacks the scopes {missing}.',
  slackSocketModeOff: 'The app has Socket Mode turned off, so Quorum would receive nothing.',
  slackRepair: 'This manifest repairs the app (quorum register slack --manifest prints it too):',
  slackApplyManifest:
    '{problem} Paste the manifest under App Manifest at api.slack.com/apps, save it and reinstall the app. That also adds /pve and the events. Then give the token again.',
  slackAppScopeMissing: 'The token lacks the scope {missing}. Generate another one with it.',
  slackConnected: 'Slack tokens tested',
  slackAdmin: 'Who is the admin? Name in Slack, or member ID',
  slackInvite: 'Type /invite @Quorum in the channel for alerts.',
  slackPostFailed:
    'The test message failed ({why}). Type /invite @Quorum in the channel, and check its name or give its link.',
  discordCreate: 'Open this link, press New Application, and name it Quorum:',
  discordToken: 'Bot token: Bot → Reset Token',
  discordInvite: 'If the bot is not in your server yet, open this link and press Authorize:',
  discordInvited: 'The bot is in no server yet. Have you added it?',
  discordNoServer: 'The bot is in no server. Add it with the link above.',
  discordServer: 'Which server? The bot is in: {names}',
  discordPermissionsMissing: 'The bot lacks the permissions {missing}. Open the link above again and grant them.',
  discordConnected: 'Discord token tested in the server {server}',
  discordAdmin: 'Who is the admin? Username in Discord, or user ID',
  discordChannelHidden:
    'Discord hides a private channel from the bot. Let the bot view the channel and send messages: Edit Channel → Permissions.',
  discordPostFailed:
    'The test message failed ({why}). Let the bot view the channel and send messages: Edit Channel → Permissions.',
  webAdmin: 'Who is the admin? A name to sign in with',
  colleagues:
    'Any colleagues? For example: luis, eva:viewer. Press Enter for none\nWithout a role they are operators, and share on-call',
  solo: 'When nobody else can approve a deletion or a drill, how do you confirm it?\nA wait gives you time to cancel if somebody else is using your chat account.\nTyping the name only guards against choosing the wrong guest or node.',
  soloWait: 'Confirm twice, five minutes apart',
  soloName: 'Type the name of the guest or node, with no wait',
  roleUnknown: 'Unknown role: {typed}. Write viewer, operator or admin.',

  planAdmin: 'Admin: {name} ({id})',
  planColleague: 'Colleague: {name} ({id}), {role}',
  planRotation: 'On call in weekly turns: {names}',
  rotationKept: 'The on-call rotation stays as it is. To change it, type in the chat: oncall rotation',
  namesake:
    '{name} counts as another person than {other}. If they are the same, put both accounts under one name in people:.',
  colleaguesSignIn: 'Once Quorum runs, these print the sign-in links of your colleagues:\n{lines}',
  teamLater: 'To add colleagues later, type in the chat: team add NAME operator',
  confirmAccountAndFiles:
    'Set up the roles Quorum and QuorumLogs, the user quorum@pve and two tokens on Proxmox, and save the configuration?',
  confirmFiles: 'Save the configuration?',
  finishing: 'Finishing first, so that nothing is left half done.',
  nothingChanged: 'Proxmox and your files are unchanged. To try again: quorum setup',
  notUndone:
    'Your files are unchanged, but changes may be left on Proxmox. Run quorum setup again, or undo them on a node:',
  keyElsewhere:
    'Neither quorum.env nor {dataDir} has a key. None is added, because an installation that has run already needs the one in its own data folder. Otherwise the first start creates one.',
  tokensToRevoke: 'Once the new tokens work and are saved, setup revokes what they replace: {tokens}',
  tokenRevoked: 'Replaced token revoked: {token}. If Quorum is running, restart it now.',
  tokenNotRevoked:
    'The replaced token {token} may still work: setup could not revoke it. Run as root on a node:\n{line}',
  tokenMayBeForeign:
    'The replaced token {token} was not revoked, because it may belong to another installation. If it is yours, run as root on a node:\n{line}',
  tokensTested: 'Proxmox tokens tested: {tokens}',
  saved: 'Settings saved in {configPath}\nSecrets saved in {envPath}. Keep a copy in a safe place.',
  shadowed: 'This shell has another {name}, which wins over the saved one. Before you start: unset {name}',
  slackNext: 'Next step: quorum start. Then type /pve help in the channel.',
  discordNext: 'Next step: quorum start. Then type /help in the channel.',
  webNext: 'Next step: quorum start. Then, in another terminal: quorum web-login {name}',
  keepNext: 'Next step: quorum start. If Quorum is running, restart it.',

  clustersComment: 'The secrets are in the .env files. Every setting is explained in examples/quorum.yaml.',
  channelsComment: 'Alerts are posted in these channels, and commands work only there.',
  rolesComment: 'viewer, operator or admin. Admins add more people in the chat: team add',
  oncallComment: 'The person on call gets a direct message about each critical incident.',
  approvalsComment:
    'While nobody else could approve a deletion or a drill, you confirm it twice (5m) or type its target (name).',
} as const

const es = defineTranslation(en, {
  intro: 'Configuración de Quorum. No se guarda nada antes de la última pregunta.',
  yes: 'Sí',
  cancelled: 'Cancelado.',
  flagMissing: 'Falta la opción {flag}: {message}\nTodas las opciones: quorum setup --help',
  folderUnwritable: 'No se puede escribir en {folder} ({why}). Ejecuta quorum setup en una carpeta tuya.',
  nameMalformed: 'Usa solo letras, dígitos, puntos, guiones y guiones bajos.',
  tokenMalformed: 'Esto no es un token: tiene espacios u otros caracteres que un token no lleva. Cópialo otra vez.',

  node: 'Dirección de un nodo de Proxmox, como 10.0.0.1 o pve1.example.com',
  nodeMalformed: 'Escribe un nombre o una dirección IP, o https://DIRECCIÓN:8006. Proxmox no responde por http.',
  nodeSilent: '{endpoint} no responde ({why}). Revisa la dirección, el puerto y el firewall.',
  noNodeAnswers: 'Ningún nodo responde. Indica la dirección de uno que esté en línea.',
  clusterName:
    'Nombre de este clúster. Un nombre ya configurado ({names}) reemplaza sus direcciones; uno nuevo agrega un clúster',
  nodeOfOtherCluster: 'Esta dirección pertenece al clúster {name}. Usa ese nombre.',
  certificate:
    'Certificado de {endpoint}\nSujeto: {subject}\nEmisor: {issuer}\nVálido hasta: {date}\nHuella digital (SHA-256):\n{fingerprint}',
  compareCertificate:
    'Compárala en el nodo: Sistema → Certificados, o pvenode cert info.\nMira pveproxy-ssl.pem si aparece; si no, pve-ssl.pem.',
  sameFingerprint: '¿Es la misma huella digital?',
  fingerprintMissing:
    'El certificado no está confirmado. Si el nodo muestra la misma huella digital, agrega: --fingerprint {fingerprint}',
  fingerprintDiffers:
    'El certificado de {endpoint} no coincide con --fingerprint. Compáralo en ese nodo con pvenode cert info: pveproxy-ssl.pem si aparece; si no, pve-ssl.pem.',
  authorityDiffers:
    '{path} no verifica el certificado. Indica en --ca el archivo PEM de su emisor, y en --node un nombre que figure en el certificado.',
  pinned:
    'Ninguna autoridad conocida verifica esta dirección, así que se fija la huella digital. Ejecuta quorum setup después de cada renovación del certificado.\nPara evitarlo, usa como dirección el nombre del certificado, y --ca ARCHIVO para un certificado de tu empresa.',

  method: '¿Cómo obtiene Quorum sus tokens de API?',
  methodLogin: 'Iniciar sesión una vez como {user} y crear o actualizar rol y tokens',
  methodToken: 'Pegar un token de API',
  methodKeep: 'Conservar los tokens guardados',
  savedTokenRefused: 'Proxmox rechaza el token guardado {token}.',
  password: 'Contraseña de {user} (no se guarda)',
  passwordRefused: 'Proxmox rechaza el inicio de sesión. Usa la contraseña de la interfaz web de este nodo.',
  secondFactor: 'Segundo factor: código TOTP, clave de recuperación u OTP de Yubico',
  secondFactorRefused:
    'Proxmox rechaza el segundo factor. Prueba con el siguiente código. Si solo tienes WebAuthn, empieza de nuevo y pega un token de API.',
  tokenId: 'ID del token, como quorum@pve!bot',
  tokenIdMalformed: 'Escribe USUARIO@DOMINIO!NOMBRE, sin el secreto. En una consola, ponlo entre comillas simples.',
  tokenSecret: 'Secreto del token',
  tokenRefused:
    'Proxmox rechaza el token. Revisa su ID y su secreto, y que ni él ni su usuario estén desactivados o vencidos: Centro de datos → Permisos.',
  tokenCannotRead:
    '{token} es válido, pero no puede ver todo el clúster. Ejecuta esto en un nodo y vuelve a intentarlo:\n{line}',
  proxmoxFailed: 'La solicitud a Proxmox falló: {why}',
  versionOld: 'Proxmox VE {version} es muy antiguo. Actualízalo a 7.2 o posterior.',
  proxmoxConnected: 'Conectado a Proxmox VE {version}',
  screens:
    '¿Mostrar las pantallas de las VM en el chat?\nEl token que actúa recibe VM.Console, que permite escribir además de mirar.',
  screensNo: 'No',
  screensYes: 'Sí, darle VM.Console',
  screensOn: 'Las pantallas están activadas: {token} tiene VM.Console.',
  screensNeedLogin:
    'Las pantallas siguen desactivadas: a {token} le falta VM.Console. Ejecuta quorum setup --screens e inicia sesión, o ejecuta como root en un nodo:\n{lines}',
  screensNeedTwoTokens:
    'Las pantallas siguen desactivadas: el bot también usa {token}, y no debe tener VM.Console. Ejecuta quorum setup --screens e inicia sesión para obtener dos tokens.',
  screensReachBot:
    'El token {token} del bot también tendría VM.Console. Dale separación de privilegios y solo los roles PVEAuditor y QuorumLogs, o deja las pantallas desactivadas.',
  logsMissing:
    'A {token} le falta Sys.Syslog, así que Quorum no puede decir por qué se cayó un nodo. Ejecuta quorum setup otra vez e inicia sesión, o ejecuta como root en un nodo:\n{lines}',
  privilegesMissing:
    'A {token} le falta {missing}. Los comandos que los necesitan fallarán. Para ver las líneas que los agregan: quorum doctor',

  chat: '¿Qué chat usas?',
  chatKeep: 'Conservar la configuración del chat',
  chatWeb: 'El chat web de Quorum',
  apiUrlMalformed: 'La dirección de la API debe terminar en {ending} y usar https, o http en esta máquina.',
  chatTokenFailed: 'La prueba del token falló ({why}). Cópialo otra vez y revisa la conexión de esta máquina.',
  memberUnread: 'No se pudo buscar a esta persona ({why}). Copia el ID de su perfil.',
  notFound: 'No se encontró: {typed}. Escribe el nombre completo o el ID.',
  notFoundButSimilar: 'No se encontró: {typed}. ¿Quisiste decir {similar}?',
  ambiguous: 'Hay varios con el nombre {typed}: {matches}. Escribe el ID.',
  channel: 'Canal para alertas y comandos: nombre, enlace o ID. Recibirá un mensaje de prueba',
  testMessage: 'Mensaje de prueba de quorum setup: Quorum puede publicar alertas en este canal.',
  testMessageSent: 'Mensaje de prueba enviado',
  slackCreate: 'Abre este enlace para crear la app de Slack:',
  slackManifest:
    'Si Slack no muestra la app Quorum ya completada, elige From a manifest, presiona Continue y pega esta línea como JSON en lugar del ejemplo:',
  slackInstall:
    'Elige tu workspace y presiona Next, luego Create and Install (o Create). Si la última página muestra los dos tokens en Your app credentials, cópialos de ahí.',
  slackBotToken: 'Token del bot (xoxb-…): Your app credentials, o Install App → Install to Workspace',
  slackAppToken:
    'Token de la app (xapp-…): Basic Information → App-Level Tokens. Si aún no hay uno, genéralo con el scope connections:write',
  slackTokenPrefix: 'Este es otro token. Copia el que empieza con {prefix}',
  slackTokenRotation:
    'Esta app tiene rotación de tokens: vencen a las 12 horas, y Quorum no los renueva. La rotación no se puede desactivar, así que crea una app nueva sin ella: quorum register slack',
  slackScopesMissing: 'A la app le faltan los scopes {missing}.',
  slackSocketModeOff: 'La app tiene Socket Mode desactivado, así que Quorum no recibiría nada.',
  slackRepair: 'Este manifiesto repara la app (quorum register slack --manifest también lo muestra):',
  slackApplyManifest:
    '{problem} Pega el manifiesto en App Manifest de api.slack.com/apps, guárdalo y reinstala la app. Eso también agrega /pve y los eventos. Luego indica el token otra vez.',
  slackAppScopeMissing: 'Al token le falta el scope {missing}. Genera otro que lo tenga.',
  slackConnected: 'Tokens de Slack probados',
  slackAdmin: '¿Quién es admin? Nombre en Slack o ID de miembro',
  slackInvite: 'Escribe /invite @Quorum en el canal para las alertas.',
  slackPostFailed:
    'El mensaje de prueba falló ({why}). Escribe /invite @Quorum en el canal, y revisa su nombre o indica su enlace.',
  discordCreate: 'Abre este enlace, presiona New Application y llámala Quorum:',
  discordToken: 'Token del bot: Bot → Reset Token',
  discordInvite: 'Si el bot todavía no está en tu servidor, abre este enlace y presiona Autorizar:',
  discordInvited: 'El bot todavía no está en ningún servidor. ¿Ya lo agregaste?',
  discordNoServer: 'El bot no está en ningún servidor. Agrégalo con el enlace de arriba.',
  discordServer: '¿Qué servidor? El bot está en: {names}',
  discordPermissionsMissing: 'Al bot le faltan los permisos {missing}. Abre otra vez el enlace de arriba y concédelos.',
  discordConnected: 'Token de Discord probado en el servidor {server}',
  discordAdmin: '¿Quién es admin? Nombre de usuario en Discord o ID de usuario',
  discordChannelHidden:
    'Discord le oculta al bot los canales privados. Permite que el bot vea el canal y envíe mensajes: Editar canal → Permisos.',
  discordPostFailed:
    'El mensaje de prueba falló ({why}). Permite que el bot vea el canal y envíe mensajes: Editar canal → Permisos.',
  webAdmin: '¿Quién es admin? Un nombre para iniciar sesión',
  colleagues:
    '¿Hay colegas? Por ejemplo: luis, eva:viewer. Si no, presiona Enter\nSin un rol son operator y comparten la guardia',
  solo: 'Si nadie más puede aprobar un borrado o un simulacro, ¿cómo lo confirmas?\nLa espera te da tiempo de cancelar si otra persona usa tu cuenta del chat.\nEscribir el nombre solo evita que te equivoques de guest o de nodo.',
  soloWait: 'Confirmar dos veces, con cinco minutos de diferencia',
  soloName: 'Escribir el nombre del guest o del nodo, sin espera',
  roleUnknown: 'Rol desconocido: {typed}. Escribe viewer, operator o admin.',

  planAdmin: 'Admin: {name} ({id})',
  planColleague: 'Colega: {name} ({id}), {role}',
  planRotation: 'De guardia por turnos semanales: {names}',
  rotationKept: 'La rotación de guardia no cambia. Para cambiarla, escribe en el chat: guardia rotación',
  namesake:
    '{name} cuenta como una persona distinta de {other}. Si es la misma, pon ambas cuentas bajo un solo nombre en people:.',
  colleaguesSignIn: 'Con Quorum en ejecución, estas líneas muestran los enlaces de acceso de tus colegas:\n{lines}',
  teamLater: 'Para agregar colegas después, escribe en el chat: equipo agregar NOMBRE operator',
  confirmAccountAndFiles:
    '¿Preparar en Proxmox los roles Quorum y QuorumLogs, el usuario quorum@pve y dos tokens, y guardar la configuración?',
  confirmFiles: '¿Guardar la configuración?',
  finishing: 'Primero se termina, para no dejar nada a medias.',
  nothingChanged: 'Proxmox y tus archivos quedaron sin cambios. Para intentarlo de nuevo: quorum setup',
  notUndone:
    'Tus archivos quedaron sin cambios, pero pueden quedar cambios en Proxmox. Ejecuta quorum setup otra vez, o deshazlos en un nodo:',
  keyElsewhere:
    'Ni quorum.env ni {dataDir} tienen una clave. No se agrega ninguna, porque una instalación que ya funcionó necesita la de su propia carpeta de datos. Si no es el caso, el primer arranque crea una.',
  tokensToRevoke:
    'Cuando los tokens nuevos funcionen y estén guardados, el asistente revoca lo que reemplazan: {tokens}',
  tokenRevoked: 'Token reemplazado y revocado: {token}. Si Quorum está en ejecución, reinícialo ahora.',
  tokenNotRevoked:
    'El token reemplazado {token} quizá siga funcionando: el asistente no pudo revocarlo. Ejecuta como root en un nodo:\n{line}',
  tokenMayBeForeign:
    'El token reemplazado {token} no se revocó, porque puede ser de otra instalación. Si es tuyo, ejecuta como root en un nodo:\n{line}',
  tokensTested: 'Tokens de Proxmox probados: {tokens}',
  saved:
    'Configuración guardada en {configPath}\nSecretos guardados en {envPath}. Conserva una copia en un lugar seguro.',
  shadowed: 'Esta consola tiene otro valor de {name}, que prevalece sobre el guardado. Antes de iniciar: unset {name}',
  slackNext: 'Siguiente paso: quorum start. Luego escribe /pve help en el canal.',
  discordNext: 'Siguiente paso: quorum start. Luego escribe /help en el canal.',
  webNext: 'Siguiente paso: quorum start. Luego, en otra terminal: quorum web-login {name}',
  keepNext: 'Siguiente paso: quorum start. Si Quorum está en ejecución, reinícialo.',

  clustersComment: 'Los secretos están en los archivos .env. Cada ajuste se explica en examples/quorum.yaml.',
  channelsComment: 'Las alertas se publican en estos canales, y los comandos solo funcionan ahí.',
  rolesComment: 'viewer, operator o admin. Los admins agregan más personas en el chat: team add',
  oncallComment: 'La persona de guardia recibe un mensaje directo por cada incidente crítico.',
  approvalsComment:
    'Mientras nadie más pueda aprobar un borrado o un simulacro, lo confirmas dos veces (5m) o escribes su objetivo (name).',
})

export type WizardTranslate = Translate<typeof es>

/**
 * The keys of the texts that have no placeholders other than `Supplied`. For example, `TextName<'why'>` includes
 * `proxmoxFailed` but not `nodeSilent`, which also needs `{endpoint}`.
 */
export type TextName<Supplied extends string> = {
  [Name in keyof typeof es]: Placeholders<(typeof es)[Name]> extends Supplied ? Name : never
}[keyof typeof es]

/**
 * Returns a function that looks up and fills in the texts in this language.
 *
 * @param replacements overrides some texts, for a command such as `quorum check` that reuses steps of the wizard
 */
export const textsIn = (
  language: Language,
  replacements: Partial<Record<keyof typeof es, string>> = {},
): WizardTranslate => createTranslate({ ...{ en, es }[language], ...replacements } as typeof es)
