/** English and Spanish error texts for the `access` commands and their workers. */
import { defineTranslation } from '../../core/language.ts'

export const accessErrorsEn = {
  'access-who': { says: 'Unknown user, group or token: "{given}". Known: {near}.', hint: 'access list' },
  'access-path': {
    says: '"{given}" is not a path of Proxmox\'s access control.',
    hint: 'access list path:/vms/100   # or /, /pool/NAME, /nodes/NAME, /storage/NAME',
  },
  'access-absent': {
    says: '{what} does not exist, so a role there would have no effect.',
    hint: 'status   # what there is',
  },
  'access-role': { says: 'Unknown role: "{given}". Known: {roles}.', hint: 'help access grant' },
  'access-ours': {
    says: '{who} belongs to Quorum: this changes what the bot may do ({own}). Confirm it with ours:yes.',
    hint: '{line} ours:yes',
  },
  'access-everything': {
    says: 'The role {role} on {path} gives {who} full control of the cluster, including the right to give permissions to anybody.',
    hint: '{line} everything:yes',
  },
  'access-wish': {
    says: 'Unknown value for may: "{given}". Use {wishes}, a command of Quorum, or a command group.',
    hint: 'access grant … may:power',
  },
  'access-wish-elsewhere': {
    says: '"{given}" needs permissions on other paths than {path}: {wanted}.',
    hint: 'access grant … path:/ may:"{given}"',
  },
  'no-access-token': {
    says: 'No token for access management is configured for {cluster}.',
    hint: 'Under clusters: tokens: { access: { id: quorum-access@pve!access, secret: … } }   # docs/reference/least-privilege.md makes it',
  },
  'unknown-realm': { says: 'Unknown realm: "{given}". Known: {realms}.', hint: 'access realm list' },
  'realm-kind': {
    says: 'Realm {realm} has the type {type}. Only Active Directory (ad) and LDAP (ldap) can be synchronized.',
    hint: 'access realm list',
  },
  'realm-login': {
    says: 'The directory server {server} refused the account {bind} or its password.',
    hint: 'access realm add {realm} …   # asks for the password again',
  },
  'realm-certificate': {
    says: 'The node does not trust the certificate of the directory server {server}: it is from an unknown authority, has expired, or is for another name.',
    hint: 'Copy the certificate of its authority to /usr/local/share/ca-certificates/ on each node, and run update-ca-certificates there. Or add the realm with verify:false, which checks no certificate.',
  },
  'realm-encryption': {
    says: 'The directory server {server} accepts a login only over an encrypted connection.',
    hint: 'Use mode:ldaps or mode:ldap+starttls for the realm.',
  },
  'realm-silent': {
    says: 'The directory server {server} does not answer.',
    hint: 'nc -zv {server} 636   # in a shell on a node; 389 for mode:ldap',
  },
} as const

export const accessErrorsEs = defineTranslation(accessErrorsEn, {
  'access-who': 'Usuario, grupo o token desconocido: «{given}». Conocidos: {near}.',
  'access-path': {
    says: '«{given}» no es una ruta del control de acceso de Proxmox.',
    hint: 'access list path:/vms/100   # o /, /pool/NOMBRE, /nodes/NOMBRE, /storage/NOMBRE',
  },
  'access-absent': { says: '{what} no existe, así que un rol ahí no tendría efecto.', hint: 'status   # lo que hay' },
  'access-role': 'Rol desconocido: «{given}». Conocidos: {roles}.',
  'access-ours': '{who} es de Quorum: esto cambia lo que el bot puede hacer ({own}). Confírmalo con ours:yes.',
  'access-everything':
    'El rol {role} en {path} da a {who} el control total del clúster, incluso para dar permisos a cualquiera.',
  'access-wish': 'Valor desconocido para may: «{given}». Usa {wishes}, un comando de Quorum o un grupo de comandos.',
  'access-wish-elsewhere': '«{given}» necesita permisos en otras rutas que {path}: {wanted}.',
  'no-access-token': {
    says: 'No hay un token para administrar accesos configurado para {cluster}.',
    hint: 'Bajo clusters: tokens: { access: { id: quorum-access@pve!access, secret: … } }   # docs/reference/least-privilege.md lo crea',
  },
  'unknown-realm': 'Dominio de autenticación desconocido: «{given}». Conocidos: {realms}.',
  'realm-kind': 'El dominio {realm} es de tipo {type}. Solo se pueden sincronizar Active Directory (ad) y LDAP (ldap).',
  'realm-login': {
    says: 'El servidor de directorio {server} rechazó la cuenta {bind} o su contraseña.',
    hint: 'access realm add {realm} …   # pide la contraseña otra vez',
  },
  'realm-certificate': {
    says: 'El nodo no confía en el certificado del servidor de directorio {server}: es de una autoridad desconocida, venció o es para otro nombre.',
    hint: 'Copia el certificado de su autoridad a /usr/local/share/ca-certificates/ en cada nodo, y ejecuta ahí update-ca-certificates. O agrega el dominio con verify:false, que no revisa ningún certificado.',
  },
  'realm-encryption': {
    says: 'El servidor de directorio {server} solo permite iniciar sesión por una conexión cifrada.',
    hint: 'Usa mode:ldaps o mode:ldap+starttls para el dominio.',
  },
  'realm-silent': {
    says: 'El servidor de directorio {server} no responde.',
    hint: 'nc -zv {server} 636   # en una consola de un nodo; 389 con mode:ldap',
  },
})
