# The bot is called web, because Heroku sends HTTP only to that process. To try it: heroku local web,worker
web: node dist/src/cli.js bot --require-key
worker: node dist/src/cli.js worker --require-key
release: node dist/src/cli.js register
