#!/bin/sh
# Runs `shoal` in a container. For a new server, `start` understands the MYSQL_* variables of MySQL's image and runs the scripts in
# /docker-entrypoint-initdb.d. docs/start/in-tests.md lists them.
set -eu

text() {
  printf "'%s'" "$(printf %s "$1" | sed "s/[\\\\']/\\\\&/g")"
}

name() {
  printf '`%s`' "$(printf %s "$1" | sed 's/`/``/g')"
}

# In a GRANT, `_` and `%` in the name of a database are wildcards unless they are escaped.
exact_name() {
  name "$(printf %s "$1" | sed 's/[\\_%]/\\&/g')"
}

warn() {
  echo "shoal: $1" >&2
}

# The init script runs at every start until there is a database, so steps that must not be repeated check this first.
is_new() {
  [ ! -e "${SHOAL_SERVER_DATA_DIR:-shoal-data}/pd" ]
}

# from_file NAME sets the variable NAME to the contents of the file that NAME_FILE names, as Docker secrets need it.
from_file() {
  eval "value=\${$1:-} file=\${$1_FILE:-}"
  if [ -z "$file" ]; then return; fi
  if [ -n "$value" ]; then
    warn "both $1 and $1_FILE are set; set only one of them"
    exit 1
  fi
  value=$(cat -- "$file")
  if [ -z "$value" ]; then
    warn "$1_FILE names an empty file"
    exit 1
  fi
  eval "$1=\$value"
}

# account NAME HOST PASSWORD
account() {
  printf '%s\n' "CREATE USER IF NOT EXISTS $(text "$1")@$(text "$2") IDENTIFIED BY $(text "$3");"
}

root_accounts() {
  host=${MYSQL_ROOT_HOST:-%}
  account root "$host" "${MYSQL_ROOT_PASSWORD:-}"
  printf '%s\n' "GRANT ALL ON *.* TO root@$(text "$host") WITH GRANT OPTION;"
  if [ -n "${MYSQL_ROOT_PASSWORD:-}" ]; then
    printf '%s\n' "ALTER USER root@localhost IDENTIFIED BY $(text "$MYSQL_ROOT_PASSWORD");"
  fi
}

first_start() {
  if [ -n "${MYSQL_ROOT_PASSWORD:-}${MYSQL_ALLOW_EMPTY_PASSWORD:-}" ]; then root_accounts; fi
  if [ -n "${MYSQL_USER:-}" ]; then account "$MYSQL_USER" % "${MYSQL_PASSWORD:-}"; fi
  if [ -n "${MYSQL_DATABASE:-}" ]; then
    printf '%s\n' "CREATE DATABASE IF NOT EXISTS $(name "$MYSQL_DATABASE");" "USE $(name "$MYSQL_DATABASE");"
    if [ -n "${MYSQL_USER:-}" ]; then
      printf '%s\n' "GRANT ALL ON $(exact_name "$MYSQL_DATABASE").* TO $(text "$MYSQL_USER")@'%';"
    fi
  fi
  for script in /docker-entrypoint-initdb.d/*; do
    if [ ! -f "$script" ]; then continue; fi
    case "$script" in
      *.sql) cat "$script" ;;
      *.sql.gz) gzip -dc "$script" ;;
      *) warn "$script is ignored: only *.sql and *.sql.gz are run" ;;
    esac
    echo
  done
  if [ -n "${MYSQL_ONETIME_PASSWORD:-}" ] && is_new; then
    printf '%s\n' "ALTER USER IF EXISTS root@$(text "${MYSQL_ROOT_HOST:-%}") PASSWORD EXPIRE;"
  fi
}

if [ "${1:-}" = start ] && [ -z "${SHOAL_SERVER_INIT:-}" ]; then
  for variable in MYSQL_ROOT_PASSWORD MYSQL_ROOT_HOST MYSQL_DATABASE MYSQL_USER MYSQL_PASSWORD; do from_file "$variable"; done
  if [ -n "${MYSQL_RANDOM_ROOT_PASSWORD:-}" ] && [ -z "${MYSQL_ROOT_PASSWORD:-}" ] && is_new; then
    MYSQL_ROOT_PASSWORD=$(head -c 24 /dev/urandom | base64)
    warn "GENERATED ROOT PASSWORD: $MYSQL_ROOT_PASSWORD"
  fi
  if [ -z "${MYSQL_ROOT_PASSWORD:-}${MYSQL_PASSWORD:-}${MYSQL_RANDOM_ROOT_PASSWORD:-}" ]; then
    warn 'no account can log in from outside this container; set MYSQL_ROOT_PASSWORD'
  fi
  SHOAL_SERVER_INIT=$(mktemp)
  export SHOAL_SERVER_INIT
  first_start >"$SHOAL_SERVER_INIT"
elif [ "${1:-}" = start ] && env | grep -Eq '^MYSQL_(ROOT_|USER|PASSWORD|DATABASE|ALLOW_|RANDOM_|ONETIME_)'; then
  warn 'the MYSQL_* variables are ignored, because SHOAL_SERVER_INIT is set'
fi
exec shoal "$@"
