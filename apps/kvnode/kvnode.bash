# Completes the options of kvnode in bash, as --help lists them.
_kvnode() {
  local current=${COMP_WORDS[COMP_CWORD]} words=
  case ${COMP_WORDS[COMP_CWORD - 1]} in
    --config | --data-dir | --tls-cert | --tls-key | --tls-ca | --tls-client-ca \
      | --tls-serving-cert | --tls-serving-key | --tls-client-crl | --tls-crl \
      | --backup-dir | --archive-dir | --tokens | --add | --dir | dump | verify)
      mapfile -t COMPREPLY < <(compgen -f -- "$current")
      # Completes directories with a slash, and quotes spaces.
      compopt -o filenames
      return
      ;;
    snapshot) words="status restore" ;;
    --journal | --repair | --bare-keys) words="on off" ;;
    log) words="dump verify" ;;
    --dialect) words="none ckite" ;;
    --log-level) words="error warning info debug" ;;
    --log-format) words="text json" ;;
    --tls-peers | --tls-clients) words="off optional required" ;;
    --tls-min-version) words="1.2 1.3" ;;
    --format) words="json etcd" ;;
    --name | --advertise-client-urls) ;;
    --role) words="read write admin" ;;
    *)
      # The first word may be a command, which has options of its own.
      local command=()
      [[ ${COMP_WORDS[1]} != @(archive|certs|etcd|export|log|recover|restore|token) ]] \
        || command=("${COMP_WORDS[1]}")
      words=$("$1" "${command[@]}" --help 2>/dev/null \
        | sed -nE 's/^  (-h,)?(--[a-z-]+).*/\2/p')
      ((COMP_CWORD > 1)) || words+=" archive certs etcd export log recover restore snapshot token"
      ;;
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
complete -F _kvnode kvnode
