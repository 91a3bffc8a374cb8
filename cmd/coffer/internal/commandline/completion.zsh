#compdef coffer
# Completion of coffer's command lines for zsh: source <(coffer completion zsh)
_coffer() {
	local -a found
	found=("${(@f)$("${(Q)words[1]/#\~/$HOME}" completion zsh -- "${(@Q)words[2,CURRENT]}" 2>/dev/null)}")
	if [[ -n $found[1] ]]; then
		_describe coffer found
	else
		_files
	fi
}
if [[ $funcstack[1] == _coffer ]]; then
	_coffer "$@" # it is a file in $fpath
else
	compdef _coffer coffer
fi
